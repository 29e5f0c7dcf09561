/** `--config` with a Kubernetes manifest. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import type { Plan } from '../../domain/model/plan.ts';
import { callCli } from './call-cli.testkit.ts';
import { errorLine } from './wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-manifest-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const configMap = (name: string, data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data });
const statefulSet = (name: string, ...containers: object[]) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name },
  spec: { template: { spec: { containers } } },
});
const rendered = (...objects: object[]): string =>
  objects.map((object) => `---\n# Source: chart/templates/x.yaml\n${stringify(object)}`).join('');

function planWith(system: string, content: string | Buffer, selector = '') {
  const file = join(root, 'm.yaml');
  writeFileSync(file, content);
  return callCli('nemesis', '--system', system, '--config', `${file}${selector}`, '--time', '5s', '--plan-only');
}

async function configOf(...args: Parameters<typeof planWith>) {
  const { code, stdout, stderr } = await planWith(...args);
  expect(code, stderr).toBe(0);
  expect(stdout).not.toContain('hunter2');
  return (JSON.parse(stdout) as Plan).channels[0]?.config;
}

const REDIS_CONF = 'cluster-node-timeout 5000\nrequirepass hunter2\nmaxmemory 1gb\n';
const REDIS = configMap('redis', { 'redis.conf': REDIS_CONF });
const EXPECTED = {
  file: 'm.yaml#redis/redis.conf',
  settings: { nodeTimeoutMs: 5000 },
  lines: ['requirepass password-1', 'maxmemory 1gb'],
  left: expect.any(Object),
};
const TWO_FILES = configMap('redis', { 'redis.conf': REDIS_CONF, 'replica.conf': 'maxmemory 2gb\n' });

describe('a ConfigMap', () => {
  const yaml = stringify(REDIS);
  const windows = `\ufeff${yaml.replaceAll('\n', '\r\n')}`;
  const chart = rendered(
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' }, stringData: { 'a.conf': 'maxmemory 9gb' } },
    configMap('scripts', { 'ping.sh': 'set -e\nredis-cli --raw ping\n', start: '#!/bin/sh\nexec redis-server x\n' }),
    configMap('environment', { PORT: '6379', MODE: 'cluster', EMPTY: '' }),
    REDIS,
    statefulSet('redis', { name: 'redis', command: ['redis-server', '/conf/redis.conf', '--port', '6379'] }),
  );

  it.each([
    ['YAML', yaml],
    ['JSON on one line', JSON.stringify(REDIS)],
    ['JSON with tabs', JSON.stringify(REDIS, null, '\t')],
    ['a List', stringify({ apiVersion: 'v1', kind: 'List', items: [REDIS] })],
    ['YAML with a byte-order mark and CRLF', windows],
    ['UTF-16', Buffer.from(windows, 'utf16le')],
    ['YAML with a repeated key', `kind: ConfigMap\n${yaml}`],
    ['a chart above the size limit of a plain file', `${yaml}---\n# ${'x'.repeat(2_000_000)}\n`],
    [
      'a copy of a Windows file',
      JSON.stringify(configMap('redis', { 'redis.conf': `\ufeff${REDIS_CONF.replaceAll('\n', '\r\n')}` })),
    ],
  ])('is read from %s', async (_, content) => {
    expect(await configOf('redis', content)).toEqual(EXPECTED);
  });

  it('is read through the container of a rendered chart', async () => {
    const config = await configOf('redis', `Pulled: chart:1.0.0\n${chart}---\n# empty\n`);
    expect(config).toEqual({ ...EXPECTED, file: 'm.yaml#redis/redis' });
  });

  it.each(['#redis.conf', '#redis/redis.conf'])('with several candidate keys is selected by %s', async (selector) => {
    expect(await configOf('redis', stringify(TWO_FILES), selector)).toEqual(EXPECTED);
  });

  it('is selected by name, and selected keys are merged in order', async () => {
    const text = rendered(configMap('cache', { 'cache.conf': 'cluster-node-timeout 9000' }), REDIS);
    expect(await configOf('redis', text, '#redis')).toEqual(EXPECTED);
    expect((await configOf('redis', text, '#redis.conf,cache.conf'))?.settings).toEqual({ nodeTimeoutMs: 9000 });
  });

  it('for Serf is merged like a config directory', async () => {
    const data = { '2.json': '{"profile": "wan"}', '1.json': '{"profile": "local", "log_level": "warn"}' };
    expect(await configOf('serf', JSON.stringify(configMap('serf', data)))).toEqual({
      file: 'm.yaml#serf/1.json,serf/2.json',
      settings: { profile: 'wan' },
      left: {},
      lines: ['"log_level": "warn"'],
    });
  });

  it('for Consul is found among the JSON files of other programs', async () => {
    const server = '{"encrypt": "hunter2", "gossip_lan": {"probe_interval": "2s"}}';
    const text = rendered(configMap('injector', { 'a.json': '{"image": "x"}' }), configMap('c', { 's.json': server }));
    expect(await configOf('consul', text)).toMatchObject({
      file: 'm.yaml#c/s.json',
      settings: { probeIntervalMs: 2000 },
    });
  });
});

describe("Alertmanager's flags", () => {
  const flags = ['--config.file=/a.yml', '--cluster.gossip-interval', '100ms', '--log.level=debug'];
  const routes = configMap('routes', { 'alertmanager.yml': 'route: { receiver: x }\n' });
  const sidecar = { name: 'reloader', args: ['--watched-dir=/etc', '--token=x'] };

  it.each([
    ['a ConfigMap', configMap('am', { ARGS: flags.join(' ') })],
    ['a start script', configMap('am', { 'start.sh': `#!/bin/sh\nexec alertmanager ${flags.join(' ')}\n` })],
    [
      "a ConfigMap with another program's flags",
      configMap('am', { ARGS: flags.join(' '), CURL_ARGS: '--user a:hunter2' }),
    ],
    [
      'a shell in a container',
      statefulSet('am', {
        name: 'main',
        command: ['sh', '-c'],
        args: [`curl --user a:hunter2; alertmanager ${flags.join(' ')}`],
      }),
    ],
    [
      'a container beside Prometheus',
      statefulSet('am', { name: 'prometheus', args: ['--config.file=x'] }, { name: 'main', args: flags }),
    ],
    ['a container beside a sidecar', statefulSet('am', sidecar, { name: 'alertmanager', args: flags })],
  ])('are read from %s', async (_, object) => {
    expect(await configOf('alertmanager', rendered(routes, object))).toMatchObject({
      settings: { gossipIntervalMs: 100 },
      lines: ['--log.level=debug'],
    });
  });
});

it.each([
  ['several candidates', stringify(TWO_FILES), '', ['#redis/redis.conf, #redis/replica.conf']],
  [
    'a typo in one of two files',
    stringify(configMap('r', { 'a.conf': 'maxmemory: 1gb', 'b.conf': 'maxmemory 2gb' })),
    '',
    ['#r/b.conf, #r/a.conf'],
  ],
  ['one key in two ConfigMaps', rendered(REDIS, configMap('b', REDIS.data)), '#redis.conf', ['#b/redis.conf']],
  ['an unknown key', stringify(REDIS), '#nope', ['#nope', 'redis/redis.conf']],
  ['no fitting key', stringify(configMap('r', { 'a.yml': 'a: b' })), '', []],
  ['a selected key that does not fit', stringify(configMap('r', { a: 'a: b' })), '#a', []],
  ['no data', stringify(configMap('r', {})), '', ['ConfigMap']],
  ['a template', `{{- if .Values.hunter2 }}\n${stringify(REDIS)}{{- end }}\n`, '', []],
  ['a selector on a plain file', REDIS_CONF, '#redis.conf', []],
])('rejects %s with a one-line error', async (_, text, selector, expected) => {
  const { code, stderr } = await planWith('redis', text, selector);
  expect(stderr).toMatch(/^hearsay: .*; .+\n$/);
  for (const name of expected) expect(stderr).toContain(name);
  expect(errorLine(stderr)).toMatchSnapshot();
  expect(stderr).not.toContain('hunter2');
  expect(code).toBe(64);
});

it.each([
  ['redis', statefulSet('r', { name: 'main', command: ['redis-cli', '--pass', 'hunter2'] }), '#main'],
  ['redis', configMap('r', { init: 'redis-cli -a hunter2 ping' }), ''],
  ['serf', configMap('app', { 'app.json': '{"database": {"password": "hunter2"}}' }), ''],
])('does not take other text for a configuration of %s', async (system, object, selector) => {
  const { code, stdout, stderr } = await planWith(system, stringify(object), selector);
  expect([code, stdout + stderr]).toEqual([64, expect.not.stringContaining('hunter2')]);
});

it('a plain file may mention a ConfigMap in a comment', async () => {
  const text = `# apiVersion: v1\n# kind: ConfigMap\n${REDIS_CONF}`;
  expect(await configOf('redis', text)).toEqual({ ...EXPECTED, file: 'm.yaml' });
});
