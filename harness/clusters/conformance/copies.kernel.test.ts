/** Twins, clones and stale restarts on every backend that has them, as the members' programs see them. */
// @module-tag slow
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { withRunningCopies } from '../../../domain/model/plans/non-members.ts';
import { sampleMember } from '../../../domain/model/systems/sample-member.ts';
import { swim } from '../../../impl/swim/swim.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import { createDirectory } from '../../host/directories.ts';
import { GuardianClient } from '../../host/guardian-client.ts';
import { MemberFiles } from '../../host/member-files.ts';
import { readText } from '../../host/process-stat.ts';
import { Scratch } from '../../host/scratch.ts';
import type { OpenBackend } from '../common/backend.ts';
import { bundleProgram, planOf, ROOT, until } from '../common/context.testkit.ts';
import { TestController } from '../common/controller.testkit.ts';
import type { MemberHandle } from '../common/deployment.ts';
import { dockerBackend } from '../docker/docker.ts';
import {
  leftoversOf,
  skipLoudly,
  startTestEngine,
  startTestSwarm,
  type TestEngine,
  whyNoEngine,
  whyNoSwarm,
} from '../docker/engine.testkit.ts';
import { netnsBackend } from '../netns/netns.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';

const WINDOW = { atMs: 0, untilMs: 600_000 };
const COPY = { ...WINDOW, channel: 'probe', id: 'copy' };
const HOUR_MS = 3_600_000;
const WAIT = { timeout: 30_000 };

let script = '';
let engine: Promise<TestEngine> | undefined;
const dockerHost = async (): Promise<string> => {
  engine ??= startTestEngine();
  return (await engine).host;
};
beforeAll(async () => {
  script = await bundleProgram(
    'copy-probe.mjs',
    readFileSync(new URL('copy-member.testkit.ts', import.meta.url), 'utf8'),
  );
});
afterAll(async () => {
  rmSync(script, { force: true });
  await (await engine)?.stop();
});

/** Opens a backend for these faults, and starts its members. */
async function openCluster(open: OpenBackend, count: number, faults: readonly PlannedFault[]) {
  const plan = { ...planOf(count, 'probe', swim), faults };
  const members = plan.members.map(({ name }) => name);
  const [files, guard] = [new MemberFiles(undefined), new GuardianClient()];
  const installation = { name: 'probe', program: 'node', programs: ['node'], install: '', dataFolders: [] };
  const context = { plan, directory: files.path, guard, cluster: process.pid, proxySocket: undefined };
  const backend = await open(context, { ...installation, command: () => ({ args: [script] }) });
  const processes = new Map<string, MemberHandle>();
  const errors: unknown[] = [];
  const kill = async (name: string): Promise<void> => {
    processes.get(name)?.signal('SIGKILL');
    await processes.get(name)?.ended;
    processes.delete(name);
  };
  onTestFinished(async () => {
    await Promise.all([...processes.keys()].map(kill));
    await backend.close();
    await guard.end();
    files.remove();
    expect(errors.filter(Boolean)).toEqual([]);
  });
  const addressOf = (name: string): string => backend.addressOf(name.replace('-twin', '')).host;
  const logOf = (name: string): string => join(files.path, 'members', name);
  let boot = 0;
  const start = (name: string, { restores, args = [script] }: { restores?: string; args?: string[] } = {}) => {
    const peers = members.filter((other) => !name.startsWith(other)).map(addressOf);
    const command = { args, environment: { ID: name, HOST: addressOf(name), PEERS: peers.join() } };
    const member = { ...sampleMember(plan, 'probe'), isBack: ++boot > count };
    const system = { member, command, directory: join(files.path, 'state', name), restores };
    const options = member.isBack ? ({ seeds: [], version: 'old' } as const) : undefined;
    const launch = { member: name, life: 1, boot, restore: member.isBack, activeFaults: faults, options };
    writeFileSync(logOf(name), '');
    const started = backend.start(
      { ...launch, program: 'node', log: logOf(name), system },
      {
        report() {},
        garbled() {},
        lost: (error) => errors.push(error),
        ended: (_, end) => errors.push(end?.infraError),
      },
    );
    processes.set(name, started);
    return started;
  };
  const statusOf = (name: string) => JSON.parse(readFileSync(logOf(name), 'utf8').split('\n').at(-2) ?? '{}');
  const shows = (name: string, status: object) =>
    expect.poll(() => statusOf(name), { ...WAIT, message: name }).toMatchObject(status);
  const heard = (names: string): string[] =>
    names
      .split(' ')
      .map((name) => `${name}@${addressOf(name)}`)
      .sort();
  /** Waits until each process talks to exactly these, over both protocols, at the addresses that they claim. */
  const talks = async (links: Record<string, string>): Promise<void> => {
    for (const [name, peers] of Object.entries(links)) await shows(name, { udp: heard(peers), tcp: heard(peers) });
  };
  const mesh = Object.fromEntries(members.map((name) => [name, members.filter((other) => other !== name).join(' ')]));
  await Promise.all(members.map((name) => start(name).prepared));
  await talks(mesh);
  return { backend, processes, start, kill, addressOf, statusOf, shows, heard, talks, mesh };
}

async function swarmBackend(): Promise<OpenBackend> {
  const swarm = await startTestSwarm(2);
  onTestFinished(() => swarm.stop());
  return dockerBackend({ hosts: swarm.engines.slice(0, 2).map(({ host }) => host) });
}

for (const [where, why, backendOf] of [
  ['netns, rootless', await netnsSkipReason('rootless'), async () => netnsBackend({ rootless: true })],
  ['netns, root', await netnsSkipReason('root'), async () => netnsBackend({ rootless: false })],
  ['docker', whyNoEngine(), async () => dockerBackend({ hosts: [await dockerHost()] })],
  ['a Swarm', whyNoSwarm(), swarmBackend],
] as const) {
  describe.skipIf(why !== undefined && skipLoudly(where, why))(`copies on ${where}`, () => {
    it('gives each peer one of two processes at an address, under other faults', async () => {
      const twin: PlannedFault = { ...COPY, type: 'twin', targets: ['n1', 'n2'], peers: ['n4'] };
      const others: PlannedFault[] = [
        { ...WINDOW, id: 'cut', type: 'partition', shape: 'chosen', cuts: linksBetween(['n1', 'n2', 'n3'], ['n4']) },
        { ...WINDOW, id: 'delay', type: 'delay', links: linksBetween(['n1'], ['n4']), delayMs: 5, jitterMs: 0 },
        { ...WINDOW, id: 'loss', type: 'loss', links: linksBetween(['n2'], ['n4']), probability: 1 },
      ];
      if (process.arch === 'x64')
        others.push({ ...WINDOW, id: 'skew', type: 'clock-skew', targets: ['n1'], skewMs: HOUR_MS });
      const { backend, start, kill, shows, talks, ...cluster } = await openCluster(await backendOf(), 4, [
        twin,
        ...others,
      ]);
      await Promise.all([start('n1-twin').prepared, start('n2-twin').prepared]);
      await talks({ n1: 'n2 n3', n3: 'n1 n2 n4', n4: 'n1-twin n2-twin n3', 'n1-twin': 'n2-twin n4' });
      await shows('n1-twin', { starts: 'n1;n1-twin;', isConsistent: true, address: cluster.addressOf('n1') });
      await shows('n4', { idle: { [cluster.addressOf('n1')]: 'n1-twin' } });
      await shows('n1', { starts: 'n1;' });

      await kill('n4');
      await start('n4').prepared;
      const active = withRunningCopies([twin, ...others]);
      await backend.faults?.apply(active, 0);
      await backend.faults?.restarted('n1-twin', active);
      await talks({ n3: 'n1 n2', n4: 'n1-twin', 'n2-twin': 'n1-twin' });
      if (process.arch === 'x64')
        await until(() => cluster.statusOf('n1-twin').nowMs > Date.now() + HOUR_MS / 2, 'the twin is ahead');

      await Promise.all([kill('n1-twin'), kill('n2-twin'), backend.faults?.apply([], 0)]);
      await talks(cluster.mesh);
      const effects = await backend.faults?.effects?.();
      for (const id of ['copy', 'cut', 'delay', 'loss']) expect(effects?.[id]?.[1], id).toBeGreaterThan(0);
    });

    it('clones a paused member to a new address, and leaves it paused', async () => {
      const clone: PlannedFault = { ...COPY, type: 'clone', targets: ['n1'], peers: ['n2'] };
      const { backend, processes, start, shows, heard } = await openCluster(await backendOf(), 3, [clone]);
      processes.get('n1')?.signal('SIGSTOP');
      start('n1-clone');
      await shows('n1-clone', { starts: 'n1;n1-clone;', tcp: heard('n2 n3') });
      expect(await processes.get('n1')?.isStopped()).toBe(true);
      processes.get('n1')?.signal('SIGCONT');
      await shows('n3', { udp: heard('n1 n1-clone n2') });
      expect((await backend.faults?.effects?.())?.copy?.[1]).toBeGreaterThan(0);
    });

    it('restores a saved directory, and counts no effect for a twin that never sends', async () => {
      const { backend, start, kill, shows, talks, mesh } = await openCluster(await backendOf(), 2, [
        { ...COPY, id: 'stale', type: 'stale', targets: ['n2'], ageMs: 1 },
        { ...COPY, type: 'twin', targets: ['n1'], peers: ['n2'] },
      ]);
      await backend.saveDirectory?.('n2', 'stale');
      for (const options of [{}, { restores: 'stale' }]) {
        await kill('n2');
        await start('n2', options).prepared;
        await shows('n2', { starts: 'n2;n2;' });
      }
      await talks(mesh);
      start('n1-twin', { args: ['-e', 'setTimeout(() => {}, 60_000)'] });
      await shows('n2', { udp: [], tcp: [] });
      expect(await backend.faults?.effects?.()).toMatchObject({ stale: [2, 1], copy: [expect.any(Number), 0] });
    });
  });
}

for (const [cluster, why] of [
  ['netns', await netnsSkipReason('root')],
  ['docker', whyNoEngine()],
] as const) {
  describe.skipIf(why !== undefined)(`a run with a twin on ${cluster}`, () => {
    /** `prelude` is code that each member runs first. */
    async function startRun(prelude: string) {
      const scratch = new Scratch();
      onTestFinished(() => scratch.remove());
      const [temporary, adapter] = [join(scratch.path, 'tmp'), join(scratch.path, 'adapter.mjs')];
      createDirectory(temporary);
      writeFileSync(
        adapter,
        `import base from ${JSON.stringify(join(ROOT, 'examples', 'my-system.mjs'))};
        export default { ...base, command(member) {
          const { args, files } = base.command(member);
          return { args: ['-r', './first.cjs', ...args, ${JSON.stringify(temporary)}], files: { ...files, 'first.cjs': ${JSON.stringify(prelude)} } };
        } };`,
      );
      const host = cluster === 'docker' ? await dockerHost() : undefined;
      // Namespaces, and with them all rules and routes, end with their last process.
      const isOfRun = (pid: string) =>
        ['cmdline', 'environ'].some((file) => readText(`/proc/${pid}/${file}`)?.includes(temporary));
      const survivors = async () => [
        ...readdirSync('/proc').filter(isOfRun),
        ...readdirSync(temporary),
        ...(host === undefined ? [] : await leftoversOf(host)),
      ];
      const flags = ['--system', adapter, '--cluster', cluster, '--members', '3', '--byzantine', 'n1', '--time', '15s'];
      const environment = { TMPDIR: temporary, ...(host && { DOCKER_HOST: host }) };
      return new TestController(join(scratch.path, 'run'), flags, { environment, survivors });
    }

    for (const signal of ['SIGINT', 'SIGKILL'] as const)
      it(`leaves nothing after ${signal}`, async () => {
        const controller = await startRun('');
        await until(() => /"n1-twin".*"up"/.test(controller.history()), 'the twin is up');
        await controller.signalGroup(signal);
        const { code } = await controller.end();
        expect([null, 130]).toContain(code);
      });

    it('is refused with the limit if the directory is too large', async () => {
      const controller = await startRun(`const fs = require('fs');
        if (!fs.readFileSync('member.json', 'utf8').includes('"n1"'))
          for (let i = 0; i < 103; i++) fs.appendFileSync('large', Buffer.alloc(10 << 20, 1));`);
      expect((await controller.end()).code).toBe(69);
      expect(controller.stderr).toContain('1,024 MiB');
    });
  });
}
