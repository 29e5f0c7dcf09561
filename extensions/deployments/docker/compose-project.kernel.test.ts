/**
 * Attaches to a project that the real Compose started in the current Docker context, and compares with what Compose
 * does.
 */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../../harness/clusters/common/context.testkit.ts';
import { engineAt } from '../../../harness/clusters/docker/engine/engine.ts';
import {
  leftoversOf,
  skipLoudly,
  startPrivateEngine,
  whyNoPrivateEngine,
} from '../../../harness/clusters/docker/engine.testkit.ts';
import { ensureImported } from '../../../harness/clusters/docker/image/image.ts';
import { collectImageFiles } from '../../../harness/clusters/docker/image/image-files.ts';
import { hasProgram } from '../../../harness/clusters/requirements.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { markersIn, markersInFiles } from '../../systems/test/secrets/places.testkit.ts';
import { rolloutOf, stepsOf } from '../attached/rollout.testkit.ts';

const SUBNET = '198.18.173';
/** `pre_stop` outlasts the grace period, which must begin after it. */
const composeFile = (image: string): string => `
services:
  seed_a: &serf
    image: ${image}
    user: '0'
    command: [-c, "trap 'echo signal >> /out/log; exit' USR1; serf agent -rpc-addr=0.0.0.0:7373 -config-file=/out/serf.json -encrypt=zq7xj9keyAAAAAAAAAAAAA== -retry-join=${SUBNET}.2 -retry-interval=1s & wait"]
    environment: [TOKEN=zq7xj9variable]
    volumes: ['.:/out']
  serf_b:
    <<: *serf
    depends_on: [seed_a]
    stop_signal: SIGUSR1
    stop_grace_period: 4s
    pre_stop: [{ command: [bash, -c, 'sleep 5; echo pre_stop $$WHERE >> log'], working_dir: /out, environment: [WHERE=$ZONE, TOKEN=$TOKEN] }]
    post_start: [{ command: "bash -c 'echo post_start >> /out/log' zq7xj9hook" }]
networks:
  default: { internal: true, ipam: { config: [{ subnet: ${SUBNET}.0/24 }] } }
`;

const version = execaSync('docker-compose', ['version', '--short'], { reject: false }).stdout ?? '';
const hasTools = version.localeCompare('2.40', 'en', { numeric: true }) >= 0 && hasProgram(process.env, 'serf');
const missing = hasTools ? whyNoPrivateEngine() : 'install serf, and docker-compose 2.40 or later';

it.skipIf(skipLoudly("Compose's hooks", missing))(
  'restarts a service as Compose does, and writes none of its secrets',
  async () => {
    const cwd = mkdtempSync(join(tmpdir(), 'hearsay-compose-'));
    const server = await startPrivateEngine('compose');
    onTestFinished(() => server.stop().finally(() => rmSync(cwd, { recursive: true })), 60_000);
    const files = await collectImageFiles(['serf', 'bash', 'sleep']);
    const image = await ensureImported(engineAt(server.host), { ...files, repository: 'serf', entrypoint: ['bash'] });
    writeFileSync(join(cwd, 'compose.yaml'), composeFile(image.name));
    writeFileSync(join(cwd, 'serf.json'), JSON.stringify({ rpc_auth: 'zq7xj9password' }));
    writeFileSync(join(cwd, '.env'), 'TOKEN=zq7xj9file\nZONE=west\nCOMPOSE_PROJECT_NAME=cells\n');
    const env = { DOCKER_CONFIG: join(cwd, 'config'), DOCKER_HOST: undefined, DOCKER_CONTEXT: undefined };
    const $ = execa({ cwd, env, all: true });
    await $`docker context create private --docker host=${server.host}`;
    await $`docker context use private`;
    await $`docker-compose up --detach --pull never`;
    const takeLog = (): string => {
      const text = readFileSync(join(cwd, 'log'), 'utf8');
      rmSync(join(cwd, 'log'));
      return text;
    };
    const start = (out: string, ...flags: string[]) => {
      const args = ['nemesis', '--system', 'serf', '--attach', 'cells', '--time', '8s', '--out', out, ...flags];
      return $({
        reject: false,
        env: { HEARSAY_PASSWORD: 'zq7xj9password' },
      })`${process.execPath} ${programPath('cli.js')} ${args}`;
    };
    const nemesis = async (out: string, ...flags: string[]) => {
      const { all } = await start(out, ...flags);
      expect(all.split('\n').at(-1), all).toMatch(/^restored/);
      expect([...markersIn(all), ...markersInFiles(join(cwd, out))]).toEqual([]);
      return all;
    };
    takeLog();
    await $`docker-compose restart serf_b`;
    const byCompose = takeLog();
    expect(byCompose).toBe('pre_stop west\nsignal\npost_start\n');

    await nemesis('rollout', '--rollout', 'serf_b');
    expect(takeLog()).toBe(byCompose);
    expect(rolloutOf(join(cwd, 'rollout')).events.slice(0, 2)).toEqual(stepsOf(['serf-b']).slice(0, 2));

    const abandoned = start('kill', '--kill', 'cells-serf_b-1');
    onTestFinished(() => void abandoned.kill('SIGKILL'));
    await engineAt(server.host).getContainer('cells-serf_b-1').wait();
    abandoned.kill('SIGKILL');
    await until(async () => (await leftoversOf(server.host)).length === 0, 'the guardian has finished', 90_000);
    expect(takeLog()).toBe('post_start\n');

    rmSync(join(cwd, 'compose.yaml'));
    expect((await nemesis('unknown', '--kill', 'serf_b')).match(/pre_stop/g)).toHaveLength(2);
    expect(readFileSync(join(cwd, 'unknown', 'verdict.json'), 'utf8')).toContain('compose.yaml');
  },
);
