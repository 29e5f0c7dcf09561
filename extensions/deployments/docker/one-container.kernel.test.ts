/**
 * Several servers in one container, as in development images. Each is a member, and all share one network namespace.
 */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { until } from '../../../harness/clusters/common/context.testkit.ts';
import { TestController } from '../../../harness/clusters/common/controller.testkit.ts';
import { engineAt } from '../../../harness/clusters/docker/engine/engine.ts';
import {
  leftoversOf,
  skipLoudly,
  startTestEngine,
  type TestEngine,
} from '../../../harness/clusters/docker/engine.testkit.ts';
import { ensureImported } from '../../../harness/clusters/docker/image/image.ts';
import { collectImageFiles, STATE_DIRECTORY } from '../../../harness/clusters/docker/image/image-files.ts';
import { hasProgram } from '../../../harness/clusters/requirements.ts';

const PORTS = [7001, 7002, 7003];
const SUBNET = '198.18.247';
const SCRIPT = `
cd ${STATE_DIRECTORY}
for port in ${PORTS.join(' ')}; do
  redis-server --port $port --cluster-enabled yes --cluster-config-file $port.conf --cluster-node-timeout 2000 --save '' &
done
until redis-cli --cluster create ${PORTS.map((port) => `127.0.0.1:${port}`).join(' ')} --cluster-yes; do :; done
wait
`;

const skipReason = hasProgram(process.env, 'redis-server') ? undefined : 'apt-get install redis-server';
const isSkipped = skipLoudly('servers in one container', skipReason) || skipLoudly('servers in one container');

describe.skipIf(isSkipped)('servers in one container', () => {
  let server: TestEngine;
  let container: Docker.Container;
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-one-container-'));
  beforeAll(async () => {
    server = await startTestEngine();
    const engine = engineAt(server.host);
    const files = await collectImageFiles(['redis-server', 'redis-cli']);
    const { name: Image } = await ensureImported(engine, { ...files, repository: 'three-servers', entrypoint: ['sh'] });
    const Config = [{ Subnet: `${SUBNET}.0/24` }];
    await engine.createNetwork({ Name: 'three', IPAM: { Driver: 'default', Config } });
    const HostConfig = { NetworkMode: 'three' };
    container = await engine.createContainer({ name: 'three', Image, Cmd: ['-c', SCRIPT], HostConfig });
    await container.start();
    await until(async () => (await runningStates()).every(Boolean), 'the servers run', 60_000);
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  const runningStates = async (): Promise<boolean[]> => {
    const { Processes: rows } = (await container.top({ ps_args: '-eo pid,stat,args' })) as { Processes: string[][] };
    return PORTS.map((port) =>
      rows.some(([, state, command]) => command?.includes(`*:${port} `) && !state?.startsWith('T')),
    );
  };
  const start = (name: string, ...flags: readonly string[]): TestController => {
    const attached = ['--system', 'redis', '--attach', 'three', '--docker-host', server.host, '--time', '15s'];
    return new TestController(join(directory, name), [...attached, ...flags]);
  };

  it('are paused individually and resumed, even if hearsay is killed', async () => {
    const run = start('paused', '--pause', 'three-7002');
    await until(async () => (await runningStates()).join() === 'true,false,true', 'one server is stopped', 60_000);
    expect((await container.inspect()).State.Paused).toBe(false);
    const { code } = await run.end();
    expect([0, 2], run.stderr).toContain(code);
    const { properties } = JSON.parse(readFileSync(join(run.run, 'verdict.json'), 'utf8')) as RunVerdict;
    expect(properties.find(({ name }) => name === 'fault-effect')?.verdict).toBe('valid');
    expect(await runningStates()).toEqual([true, true, true]);
    expect(await leftoversOf(server.host)).toEqual([]);

    const killed = start('killed', '--pause', 'three-7003');
    await until(async () => (await runningStates()).includes(false), 'one server is stopped', 60_000);
    killed.process.kill('SIGKILL');
    await killed.end();
    const isRestored = async () =>
      !(await runningStates()).includes(false) && (await leftoversOf(server.host)).length === 0;
    await until(isRestored, 'all is whole again', 60_000);
  });

  it.each([
    ['--kill', 'three-7001', 'its container runs other members too'],
    ['--partition', 'random', 'shares the network of three-7'],
  ])('refuse %s and report why', async (flag, value, reason) => {
    const run = start(flag.slice(2), flag, value);
    expect((await run.end()).code).toBe(64);
    expect(run.stderr).toContain(reason);
  });
});
