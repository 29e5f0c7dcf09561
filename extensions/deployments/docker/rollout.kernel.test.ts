/**
 * Rolls out a Serf cluster in containers that hearsay did not start. Their start script shuts down slowly, and only on
 * its stop signal.
 */
// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../../../harness/clusters/common/context.testkit.ts';
import { engineAt } from '../../../harness/clusters/docker/engine/engine.ts';
import {
  leftoversOf,
  type PrivateEngine,
  skipLoudly,
  startPrivateEngine,
  whyNoPrivateEngine,
} from '../../../harness/clusters/docker/engine.testkit.ts';
import { ensureImported } from '../../../harness/clusters/docker/image/image.ts';
import { collectImageFiles } from '../../../harness/clusters/docker/image/image-files.ts';
import { hasProgram } from '../../../harness/clusters/requirements.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { rolloutOf, stepsOf } from '../attached/rollout.testkit.ts';

const SUBNET = '198.18.245';
const GRACE_S = 11;
/** The first member takes long enough to stop for a restoration to overtake it. */
const script = (
  number: number,
): string => `trap 'echo stopping; sleep ${number === 1 ? 10 : 0}; kill $server; exit' USR1
serf agent -node=serf-${number} -rpc-addr=0.0.0.0:7373 -retry-join=${SUBNET}.${number === 1 ? 3 : 2} -retry-interval=1s &
server=$!; wait`;
const WAIT_MS = 90_000;

const missing = hasProgram(process.env, 'serf') ? whyNoPrivateEngine() : 'apt-get install serf';

describe.skipIf(skipLoudly('a rollout of containers', missing))('a rollout of attached containers', () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-rollout-'));
  const containers: Docker.Container[] = [];
  let server: PrivateEngine;

  const nemesis = (name: string, ...flags: string[]) => {
    const target = ['--system', 'serf', '--attach', 'cells', '--docker-host', server.host];
    const args = [programPath('cli.js'), 'nemesis', ...target, '--out', join(directory, name), ...flags];
    return execa(process.execPath, args, { reject: false, all: true });
  };
  /** Returns how often each container has received its stop signal. */
  const stops = (): Promise<number[]> =>
    Promise.all(containers.map(async (one) => String(await one.logs({ stdout: true })).split('stopping\n').length - 1));
  const states = async () => (await Promise.all(containers.map((one) => one.inspect()))).map(({ State }) => State);

  beforeAll(async () => {
    server = await startPrivateEngine('rollout');
    const engine = engineAt(server.host);
    const files = await collectImageFiles(['serf', 'bash', 'sleep']);
    const { name: Image } = await ensureImported(engine, { ...files, repository: 'slow-serf', entrypoint: ['bash'] });
    await engine.createNetwork({
      Name: 'cells',
      IPAM: { Driver: 'default', Config: [{ Subnet: `${SUBNET}.0/24` }] },
    });
    for (const number of [1, 2, 3]) {
      const compose = { project: 'cells', service: 'serf', 'container-number': String(number) };
      const container = await engine.createContainer({
        Image,
        Cmd: ['-c', script(number)],
        Labels: Object.fromEntries(Object.entries(compose).map(([key, value]) => [`com.docker.compose.${key}`, value])),
        Healthcheck: { Test: ['CMD', 'bash', '-c', '[ ! -e /sick ]'], Interval: 1e9, Retries: 1 },
        StopSignal: 'SIGUSR1',
        StopTimeout: GRACE_S,
        HostConfig: { NetworkMode: 'cells', RestartPolicy: { Name: 'always' } },
      });
      await container.start();
      containers.push(container);
    }
  }, 240_000);
  afterAll(async () => {
    await server?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  it("uses each container's stop signal and timeout, one at a time", async () => {
    const { all } = await nemesis('rollout', '--rollout', 'serf-3,serf-2', '--time', '8s');
    expect(all.split('\n').at(-1), all).toMatch(/^restored: 3 containers running; verified/);
    const { plan, events, verdicts } = rolloutOf(join(directory, 'rollout'));
    expect(plan.faults).toMatchObject([{ graceMs: GRACE_S * 1000 }, { graceMs: GRACE_S * 1000 }]);
    // On a busy machine the second step may not fit into the run.
    const reached = verdicts['fault-effect'] === 'valid' ? ['serf-3', 'serf-2'] : ['serf-3'];
    expect(events.slice(0, 4 * reached.length), all).toEqual(stepsOf(reached));
    expect((await stops()).with(1, 0)).toEqual([0, 0, 1]);
  });

  it('restarts a container that was still stopping when hearsay was killed', async () => {
    const [before] = await states();
    const run = nemesis('killed', '--rollout', 'serf-1', '--time', '5s');
    onTestFinished(() => void run.kill('SIGKILL'));
    await until(async () => (await stops())[0] === 1, 'serf-1 is stopping', WAIT_MS);
    run.kill('SIGKILL');
    await until(async () => (await leftoversOf(server.host)).length === 0, 'the guardian has finished', WAIT_MS);
    const after = await states();
    expect(after.map(({ Status }) => Status)).toEqual(['running', 'running', 'running']);
    expect(after[0]?.StartedAt).not.toBe(before?.StartedAt);
  });

  it('stalls once any container is unhealthy, and does not call that one restored', async () => {
    await until(
      async () => (await states()).every(({ Health }) => Health?.Status === 'healthy'),
      'all are healthy',
      WAIT_MS,
    );
    const [first, second, third = 0] = await stops();
    const run = nemesis('sick', '--rollout', 'serf-3,serf-2,min-ready=8s', '--time', '20s');
    onTestFinished(() => void run.kill('SIGKILL'));
    await until(async () => (await stops())[2] === third + 1, 'serf-3 is stopping', WAIT_MS);
    await (await containers[0]?.exec({ User: '0', Cmd: ['bash', '-c', ': > /sick'] }))?.start({ Detach: true });
    const { all } = await run;
    expect(await stops(), all).toEqual([first, second, third + 1]);
    expect(rolloutOf(join(directory, 'sick')).events).toContain('unready serf-1');
    expect(all.split('\n').at(-1)).toMatch(/^NOT RESTORED: serf-1: healthy before/);
  });
});
