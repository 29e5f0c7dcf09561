/** `--config`: a real system's native configuration file, in any common encoding, becomes part of the plan. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { describeSubject, SUMMARY_FORMAT, SUMMARY_VERSION } from '../../../domain/slo/summary.ts';
import { createOpenSystem } from '../../../harness/app/systems/open-system.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine, maskPaths } from '../../../harness/cli/wording.testkit.ts';
import { setupChanges } from '../../../harness/gates/multi-run/comparison-text.ts';
import { serf } from '../adapters/serf/serf.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-config-'));
const pathTo = (name: string): string => join(root, name);
afterAll(() => rmSync(root, { recursive: true, force: true }));

function save(name: string, content: string | Buffer): string {
  writeFileSync(pathTo(name), content);
  return pathTo(name);
}

const plan = (...flags: readonly string[]) =>
  callCli('nemesis', '--time', '20s', '--seed', 'x', '--plan-only', ...flags);

const TEXT =
  '# caf\u00e9\nport 7000\nrequirepass hunter2\nmasterauth hunter2\ncluster-node-timeout 5000\nmaxmemory 100mb\n';

describe("a real system's configuration file", () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['a byte-order mark and the line breaks of Windows', Buffer.from(`\ufeff${TEXT.replaceAll('\n', '\r\n')}`)],
    ['UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le')],
    ['an old encoding', Buffer.from(TEXT, 'latin1')],
  ])('is read the same in %s, and its password stays out of the plan', async (_, bytes) => {
    const { stdout, stderr, code } = await plan('--system', 'redis', '--config', save('redis.conf', bytes));
    expect(code, stderr).toBe(0);
    expect(maskPaths(stderr)).toMatchSnapshot();
    expect(stdout).not.toContain('hunter2');
    const [channel] = (JSON.parse(stdout) as Plan).channels;
    expect(channel?.settings.nodeTimeoutMs).toBe(5000);
    expect(channel?.config).toMatchObject({
      file: 'redis.conf',
      settings: { nodeTimeoutMs: 5000 },
      lines: ['requirepass password-1', 'masterauth password-1', 'maxmemory 100mb'],
    });
  });

  it('is overridden by --set, and is not needed to read the saved plan', async () => {
    const file = save('once.conf', TEXT);
    const flags = ['--system', 'redis', '--config', file, '--set', 'redis.nodeTimeoutMs=3000', '--out', pathTo('plan')];
    expect((await plan(...flags)).code).toBe(0);
    rmSync(file);
    const stored = join(pathTo('plan'), 'plan.json');
    const again = await callCli('nemesis', '--plan', stored, '--plan-only');
    expect(again.stdout).toBe(readFileSync(stored, 'utf8'));
    expect((JSON.parse(again.stdout) as Plan).channels[0]?.settings.nodeTimeoutMs).toBe(3000);
  });

  it('may be a directory of files, as for Serf', async () => {
    mkdirSync(pathTo('serf.d'));
    save('serf.d/2.json', '{"profile": "wan", "encrypt_key": "hunter2"}');
    save('serf.d/1.json', '{"profile": "local", "log_level": "warn"}');
    const { stdout, stderr } = await plan('--system', 'serf', '--config', pathTo('serf.d'));
    expect(maskPaths(stderr)).toMatchInlineSnapshot(`
      "serf.d: settings applied; replaced for the run: encrypt_key
      seed x"
    `);
    const [channel] = (JSON.parse(stdout) as Plan).channels;
    expect([channel?.settings.profile, channel?.config?.lines]).toEqual(['wan', ['"log_level": "warn"']]);
  });

  it('may be a directory whose files set the same key: the later file wins, and the plan is accepted', async () => {
    mkdirSync(pathTo('twice.d'));
    save('twice.d/1.json', '{"log_level": "warn", "protocol": 5}');
    save('twice.d/2.json', '{"log_level": "info"}');
    const { stdout } = await plan('--system', 'serf', '--config', pathTo('twice.d'));
    const mergedPlan = JSON.parse(stdout) as Plan;
    expect(mergedPlan.channels[0]?.config?.lines).toEqual(['"log_level": "info"', '"protocol": 5']);
    // The config lines are validated before the program is looked up, so this error shows that they passed.
    const open = createOpenSystem({ ...serf, program: 'no-such-program' }, 'serf');
    await expect(open({ plan: mergedPlan } as Parameters<typeof open>[0])).rejects.toMatchObject({
      exitCode: 69,
      message: expect.stringContaining('no-such-program'),
    });
  });

  it('is the starting point for tune', async () => {
    const file = save('tuned.conf', 'cluster-node-timeout 5000');
    const flags = ['--system', 'redis', '--config', file, '--kill', 'n1', '--try', 'redis.nodeTimeoutMs=5000'];
    expect((await callCli('tune', ...flags)).stderr).toContain('given: redis.nodeTimeoutMs=5000');
  });

  it('has its changes listed when runs are compared', async () => {
    const subjectOf = async (text: string, system = 'redis') => {
      const { stdout } = await plan('--system', system, '--config', save('some.conf', text));
      const subject = describeSubject(JSON.parse(stdout), undefined);
      return {
        format: SUMMARY_FORMAT,
        version: SUMMARY_VERSION,
        hearsay: '',
        ran: '',
        conditions: {},
        definitions: 0,
        runs: [],
        subject,
      } as const;
    };
    const before = await subjectOf('save 900 1\nsave 300 10');
    const after = await subjectOf('save 900 1\nmaxmemory 1gb');
    expect(setupChanges(before, after).join('; ')).toMatchInlineSnapshot(
      `"config save 900 1, 300 10 → 900 1; config maxmemory none → 1gb"`,
    );
    const [warn, info] = [
      await subjectOf('{"log_level": "warn"}', 'serf'),
      await subjectOf('{"log_level": "info"}', 'serf'),
    ];
    expect(setupChanges(warn, info)).toEqual(['config log_level "warn" → "info"']);
  });

  it.each([
    ['of no system', [], TEXT, ['--system']],
    ['of a system that takes none', ['--system', 'tarantool'], TEXT, ['tarantool']],
    ['that is of another system', ['--system', 'serf'], TEXT, ['JSON']],
    ['with a fault in it', ['--system', 'serf'], '{"encrypt_key": hunter2}', ["'h'"]],
    [
      'that has routes and no flags',
      ['--system', 'alertmanager'],
      'route: { receiver: x }',
      ['/etc/default/prometheus-alertmanager'],
    ],
    ['that is empty', ['--system', 'redis'], ' \n', []],
    ['that is not text', ['--system', 'redis'], '\u0000\u0001', []],
    ['that is far too large', ['--system', 'redis'], '#'.repeat(2_000_000), []],
    ['with a wrong value', ['--system', 'redis'], 'cluster-node-timeout 5s', ['5s', 'nodeTimeoutMs']],
  ])('%s is rejected with a one-line error', async (_, flags, text, message) => {
    const { stdout, stderr, code } = await plan(...flags, '--config', save('odd.conf', text));
    expect(stderr.trim()).toMatch(/^hearsay: .*; .+$/);
    for (const name of message) expect(stderr).toContain(name);
    expect(errorLine(stderr)).toMatchSnapshot();
    expect(stderr).not.toContain('hunter2');
    expect([code, stdout]).toEqual([64, '']);
  });

  it('must exist, be a file, and not be combined with --plan', async () => {
    expect(errorLine((await plan('--system', 'redis', '--config', pathTo('none.conf'))).stderr)).toMatchInlineSnapshot(
      `"hearsay: the configuration file does not exist (given: <path>); check the path"`,
    );
    expect(errorLine((await plan('--system', 'redis', '--config', root)).stderr)).toMatchInlineSnapshot(
      `"hearsay: the configuration file is a directory (given: <path>); check the path"`,
    );
    const both = await plan('--plan', pathTo('none'), '--config', pathTo('none'));
    expect(errorLine(both.stderr)).toMatchInlineSnapshot(
      `"hearsay: --plan cannot be combined with this flag (given: --time); leave the flag out, or edit the plan"`,
    );
  });
});
