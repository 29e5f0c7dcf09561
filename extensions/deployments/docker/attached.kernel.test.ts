/**
 * Tests against a real Redis Cluster in containers that hearsay did not start. Each server runs under a start script
 * with job control, which exits if it sees the server stop. Member state is read from the host, independently of
 * hearsay's code.
 */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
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
import { collectImageFiles, STATE_DIRECTORY } from '../../../harness/clusters/docker/image/image-files.ts';
import { hasProgram } from '../../../harness/clusters/requirements.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { startCluster } from '../../../harness/library/index.ts';

const SUBNET = '198.18.246';
const ADDRESSES = [2, 3, 4].map((host) => `${SUBNET}.${host}`);
/** The first job is stopped before any run, and must remain stopped. */
const SCRIPT = `set -m; cd ${STATE_DIRECTORY}
(sleep 9999; :) & kill -STOP $!
redis-server --cluster-enabled yes --cluster-node-timeout 2000 --protected-mode no &
fg %2`;
const WAIT_MS = 90_000;

const missing = hasProgram(process.env, 'redis-server') ? whyNoPrivateEngine() : 'apt-get install redis-server';

describe.skipIf(skipLoudly('an attached Redis Cluster', missing))('an attached Redis Cluster', () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-attached-'));
  /** Path of a plan whose faults start immediately and outlast every test. */
  const longFaults = join(directory, 'long-faults.json');
  const containers: Docker.Container[] = [];
  let server: PrivateEngine;
  let engine: Docker;
  let before: string[];
  let Image: string;

  const inNetworkOf = async (pid: number, ...command: string[]): Promise<string> =>
    (await execa('nsenter', ['--target', String(pid), '--net', ...command], { reject: false, timeout: 5000 })).stdout;
  const pidOf = async (container: Docker.Container | undefined) => (await container?.inspect())?.State.Pid ?? 0;

  /** Returns each member's nftables tables, qdiscs and stopped processes. */
  const state = (): Promise<string[]> =>
    Promise.all(
      containers.map(async (container) => {
        const rows = (await container.top({ ps_args: '-eo pid,stat,comm' }).catch(() => undefined))?.Processes ?? [];
        const stopped = rows.flatMap(([, stat = '', name]: string[]) =>
          stat.startsWith('T') ? `stopped ${name}` : [],
        );
        const network = await inNetworkOf(await pidOf(container), 'sh', '-c', 'nft list tables; tc qdisc show');
        return [network, ...stopped].join('\n');
      }),
    );
  const isRestored = async () => (await state()).join() === before.join();
  const isPaused = async () => (await state()).some((one) => one.includes('stopped redis-server'));
  const ping = async (from: number, to: number) =>
    (await inNetworkOf(
      await pidOf(containers[from]),
      'timeout',
      '1',
      'redis-cli',
      '-h',
      ADDRESSES[to] ?? '',
      'ping',
    )) === 'PONG';
  const injectors = () => engine.listContainers({ filters: { label: ['hearsay.role=injector'] } });

  const hearsay = (...args: string[]) =>
    execa(process.execPath, [programPath('cli.js'), ...args, '--docker-host', server.host], {
      reject: false,
      all: true,
    });
  const nemesis = (name: string, ...flags: string[]) =>
    hearsay('nemesis', '--system', 'redis', '--attach', 'shop', '--out', join(directory, name), ...flags);

  /** Starts a run, and resolves once redis-1 is partitioned and redis-3 is paused. */
  async function startFaultyRun(name: string) {
    const run = nemesis(name, '--plan', longFaults);
    onTestFinished(() => void run.kill('SIGKILL'));
    await until(async () => (await isPaused()) && !(await ping(1, 0)), 'the faults act', WAIT_MS);
    const [injector] = await injectors();
    const container = engine.getContainer(injector?.Id ?? '');
    const guardian = await execa('pgrep', [
      '--parent',
      String(run.pid),
      '--full',
      `^${process.execPath} .*guardian.js`,
    ]);
    const pids = { controller: run.pid ?? 0, guardian: Number(guardian.stdout), injector: await pidOf(container) };
    expect(Object.values(pids).filter((pid) => pid > 1)).toHaveLength(3);
    return { ended: run.then((result) => result), container, pids };
  }

  beforeAll(async () => {
    server = await startPrivateEngine('attached');
    engine = engineAt(server.host);
    const files = await collectImageFiles(['redis-server', 'bash', 'sleep']);
    Image = (await ensureImported(engine, { ...files, repository: 'scripted-redis', entrypoint: ['bash'] })).name;
    await engine.createNetwork({ Name: 'shop', IPAM: { Driver: 'default', Config: [{ Subnet: `${SUBNET}.0/24` }] } });
    for (const number of ['1', '2', '3']) {
      const compose = { project: 'shop', service: 'redis', 'container-number': number };
      const Labels = Object.fromEntries(
        Object.entries(compose).map(([key, value]) => [`com.docker.compose.${key}`, value]),
      );
      const container = await engine.createContainer({
        Image,
        Cmd: ['-c', SCRIPT],
        Labels,
        HostConfig: { NetworkMode: 'shop', AutoRemove: number === '1' },
      });
      await container.start();
      containers.push(container);
    }
    await until(async () => (await ping(0, 0)) && (await ping(0, 1)) && ping(0, 2), 'the servers respond', WAIT_MS);
    const create = ['--cluster', 'create', ...ADDRESSES.map((address) => `${address}:6379`), '--cluster-yes'];
    await execa('nsenter', ['--target', String(server.pid), '--net', 'redis-cli', ...create]);
    const faults = ['--partition', 'redis-1', '--pause', 'redis-3', '--delay', '5ms', '--time', '5m'];
    await nemesis('planned', ...faults, '--plan-only');
    const plan = JSON.parse(readFileSync(join(directory, 'planned/plan.json'), 'utf8')) as Plan;
    writeFileSync(longFaults, JSON.stringify({ ...plan, faults: plan.faults.map((one) => ({ ...one, atMs: 500 })) }));
    before = await state();
    expect(before[0]).toContain('stopped ');
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  it("is restored after a partition, a delay, a pause and a kill, by a controller whose clock is not the engine's", async () => {
    const faults = '--partition --delay 5ms --pause redis-3 --kill redis-2 --time 15s'.split(' ');
    const target = ['--system', 'redis', '--attach', 'shop', '--docker-host', server.host];
    const args = [programPath('cli.js'), 'nemesis', ...target, ...faults, '--out', join(directory, 'all')];
    // Unless the offset is measured, members' events get impossible times, which end the run with exit code 69.
    const run = execa('unshare', ['--time', '--fork', '--monotonic=3', process.execPath, ...args], {
      reject: false,
      all: true,
    });
    await until(isPaused, 'the server itself is stopped', WAIT_MS);
    expect(await ping(2, 2)).toBe(false);
    const { exitCode, all } = await run;
    expect([0, 2], all).toContain(exitCode);
    expect(all).toContain(`redis in your containers (Docker host ${server.host}): redis-1, redis-2, redis-3`);
    expect(all.split('\n').at(-1)).toMatch(/^restored: 3 containers running; verified/);
    const { properties } = JSON.parse(readFileSync(join(directory, 'all/verdict.json'), 'utf8')) as RunVerdict;
    const verdicts = Object.fromEntries(properties.map(({ name, verdict }) => [name, verdict]));
    expect(verdicts).toMatchObject({ 'fault-effect': 'valid', 'no-crash': 'valid' });
    // Without `--workload register`, neither clients nor probes may write.
    for (const container of containers) {
      const commands = await inNetworkOf(await pidOf(container), 'redis-cli', 'info', 'commandstats');
      expect(commands).toContain('cmdstat_cluster');
      expect(commands).not.toMatch(/cmdstat_(set|del):/);
    }
    expect([await state(), await leftoversOf(server.host)]).toEqual([before, []]);
  });

  it('accepts faults step by step from the library, which refuses an irreversible kill', async () => {
    const out = join(directory, 'stepwise');
    const cluster = await startCluster({ system: 'redis', attach: 'shop', dockerHost: server.host, out });
    await expect(cluster.kill('redis-1')).rejects.toThrow('would remove this member');
    await cluster.pause('redis-3');
    expect([await ping(0, 0), await ping(0, 2)]).toEqual([true, false]);
    await cluster.end();
    expect([await state(), await leftoversOf(server.host)]).toEqual([before, []]);
  });

  it('refuses a concurrent run without healing, and is restored by a new injector if the first is removed', {}, async () => {
    const { ended, container } = await startFaultyRun('injector');
    const second = await nemesis('second', '--pause', 'redis-1', '--allow-unconverged');
    expect([second.exitCode, second.all.split('\n').at(-1)]).toEqual([64, expect.stringContaining('another run')]);
    expect([await isPaused(), await ping(1, 0)]).toEqual([true, false]);
    await container.remove({ force: true });
    const { exitCode, all } = await ended;
    expect([exitCode, all.split('\n').at(-1)], all).toEqual([69, expect.stringMatching(/^restored: 3 containers/)]);
    expect([await state(), await leftoversOf(server.host)]).toEqual([before, []]);
  });

  it('is restored by the restarted injector if controller, guardian and injector are killed together', {}, async () => {
    const { ended, pids } = await startFaultyRun('killed');
    for (const signal of ['SIGSTOP', 'SIGKILL']) for (const pid of Object.values(pids)) process.kill(pid, signal);
    await ended;
    await until(isRestored, 'no rule and no stopped process is left', WAIT_MS);
    expect((await hearsay('clean')).exitCode).toBe(0);
    expect(await leftoversOf(server.host)).toEqual([]);
  });

  it('heals a partition by lease expiry once all of hearsay is dead, and `clean` removes the rest', {}, async () => {
    const { ended, container, pids } = await startFaultyRun('expired');
    for (const pid of Object.values(pids)) process.kill(pid, 'SIGSTOP');
    await container.remove({ force: true });
    for (const pid of [pids.guardian, pids.controller]) process.kill(pid, 'SIGKILL');
    await ended;
    await until(() => ping(1, 0), 'the partition has expired', WAIT_MS);
    expect([await isPaused(), (await state())[0]]).toEqual([true, expect.stringContaining('table ip hearsay')]);
    const leftovers = await engine.listContainers({ all: true, filters: { label: ['hearsay.role'] } });
    const { exitCode, stdout } = await hearsay('clean');
    expect([exitCode, stdout]).toEqual([0, expect.stringContaining('restored 3 containers')]);
    // The injector that `clean` itself starts must not be counted as a leftover.
    expect(Number(/removed (\d+) container/.exec(stdout)?.[1] ?? 0)).toBeLessThanOrEqual(leftovers.length);
    expect([await state(), await leftoversOf(server.host)]).toEqual([before, []]);
  });

  // Only the first member announces the host's address. Its own connections are direct, so every pair also has direct
  // traffic.
  it('refuses packet faults if a member is reached through a published port, in the library only when asked for one', {}, async () => {
    const host = `${SUBNET}.1`;
    const announced = [host, `${SUBNET}.22`, `${SUBNET}.23`];
    const pids: number[] = [];
    for (const [index, address] of announced.entries()) {
      const ports = index === 0 ? ['6379', '16379'] : [];
      const flags = `--protected-mode no --cluster-enabled yes --cluster-node-timeout 2000 --cluster-announce-ip ${address}`;
      const container = await engine.createContainer({
        Image,
        Cmd: ['-c', `exec redis-server --dir ${STATE_DIRECTORY} ${flags}`],
        Labels: { 'com.docker.compose.project': 'published', 'com.docker.compose.service': `r${index + 1}` },
        ExposedPorts: Object.fromEntries(ports.map((port) => [`${port}/tcp`, {}])),
        HostConfig: {
          NetworkMode: 'shop',
          PortBindings: Object.fromEntries(ports.map((port) => [`${port}/tcp`, [{ HostIp: host, HostPort: port }]])),
        },
        NetworkingConfig: { EndpointsConfig: { shop: { IPAMConfig: { IPv4Address: `${SUBNET}.2${index + 1}` } } } },
      });
      await container.start();
      const pid = await pidOf(container);
      await until(async () => (await inNetworkOf(pid, 'redis-cli', 'ping')) === 'PONG', 'it responds', WAIT_MS);
      pids.push(pid);
    }
    const create = ['--cluster', 'create', ...announced.map((address) => `${address}:6379`), '--cluster-yes'];
    await execa('nsenter', ['--target', String(server.pid), '--net', 'redis-cli', ...create], { timeout: WAIT_MS });

    const out = join(directory, 'published');
    const refused = await hearsay('nemesis', '--system', 'redis', '--attach', 'published', '--partition', '--out', out);
    expect([refused.exitCode, refused.all]).toEqual([64, expect.stringMatching(`${host}\\b.*--partition`)]);

    const cluster = await startCluster({
      system: 'redis',
      attach: 'published',
      dockerHost: server.host,
      out: `${out}-steps`,
    });
    await expect(cluster.partition('r2')).rejects.toThrow(host);
    await cluster.end();
    for (const pid of pids) expect(await inNetworkOf(pid, 'nft', 'list', 'tables')).not.toContain('hearsay');
    expect(await leftoversOf(server.host)).toEqual([]);
  });
});
