/** Real systems in containers, both started by hearsay and attached to. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { installationOf } from '../../../domain/model/systems/system-capabilities.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { shellOfPid } from '../../../nemesis/linux/shell.ts';
import { createRegistry } from '../../app/registry.ts';
import { serf } from '../../app/subjects/builtin-systems.testkit.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { until } from '../common/context.testkit.ts';
import { TestController } from '../common/controller.testkit.ts';
import { hasProgram } from '../requirements.ts';
import { ContainerProcess } from './engine/container-process.ts';
import { engineAt } from './engine/engine.ts';
import { RUN_LABEL } from './engine/labels.ts';
import { AS_IF_REMOTE, leftoversOf, skipLoudly, startTestEngine, type TestEngine } from './engine.testkit.ts';
import { ensureImage } from './image/image.ts';
import { ensureSystemImage } from './image/system-image.ts';
import { readImageVersion } from './image/system-version.ts';

const PROJECT = 'com.docker.compose.project';
const SUBNET = '198.18.249';

const skipReason = hasProgram(process.env, 'serf') ? undefined : 'apt-get install serf';
const isSkipped = skipLoudly('products in containers', skipReason) || skipLoudly('products in containers');

describe.skipIf(isSkipped)('real systems in containers', () => {
  let server: TestEngine;
  let engine: Docker;
  let directory = '';
  /** Container ids of the running project that tests attach to. */
  let ids: readonly string[] = [];
  beforeAll(async () => {
    server = await startTestEngine();
    engine = engineAt(server.host);
    directory = mkdtempSync(join(tmpdir(), 'hearsay-products-'));
    ids = await startProject();
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  const start = (name: string, flags: readonly string[], prefix: readonly string[] = []): TestController => {
    const all = ['--docker-host', server.host, '--profile', 'quick', '--time', '15s', ...flags];
    return new TestController(join(directory, name), all, { prefix });
  };
  const verdictsOf = async (controller: TestController): Promise<ReadonlyMap<string, string>> => {
    const { code } = await controller.end();
    expect([0, 2], controller.stderr).toContain(code);
    const { properties } = JSON.parse(readFileSync(join(controller.run, 'verdict.json'), 'utf8')) as RunVerdict;
    return new Map(properties.map(({ name, verdict }) => [name, verdict]));
  };

  const faults = ['--partition', '--loss', '0.2', '--pause', 'n3'];
  for (const [system, program, flags] of [
    ['serf', 'serf', ['--members', '4']],
    ['redis', 'redis-server', faults],
    ['consul', 'consul', ['--members', '4']],
    ['alertmanager', 'prometheus-alertmanager', ['--members', '4', ...faults]],
  ] as const)
    it.runIf(hasProgram(process.env, program))(
      `runs ${system} through the Engine API alone, kills a member, and leaves nothing behind`,
      { tags: ['slow'] },
      async () => {
        const all = ['--system', system, '--cluster', 'docker', '--kill', 'n2', ...flags];
        const verdicts = await verdictsOf(start(system, all, AS_IF_REMOTE));
        expect(verdicts.get('fault-effect')).toBe('valid');
        expect([...verdicts.values()]).not.toContain('invalid');
        expect(await leftoversOf(server.host)).toEqual([]);
      },
    );

  it.runIf(process.arch === 'x64')(
    "have their clocks shifted without root on the engine's host",
    { tags: ['slow'] },
    async () => {
      const flags = [
        '--system',
        'serf',
        '--cluster',
        'docker',
        '--members',
        '3',
        '--clock-skew',
        '500ms',
        '--clock-drift',
        '1.1',
      ];
      const controller = start('clocks', flags, AS_IF_REMOTE);
      expect((await verdictsOf(controller)).get('fault-effect')).toBe('valid');
      const counts = readHistoryLines(controller.run).flatMap((line) =>
        line.type === 'effects' ? Object.values(line.counts) : [],
      );
      expect(counts.map(([seen, affected]) => seen > 0 && affected === seen)).toEqual([true, true]);
      expect(await leftoversOf(server.host)).toEqual([]);
    },
  );

  for (const [access, prefix, options] of [
    ['directly', [], {}],
    ['through helpers', AS_IF_REMOTE, { tags: ['slow'] as string[] }],
  ] as const)
    it(`and their driver take no room in the neighbour table, set up ${access}`, options, async () => {
      const flags = ['--system', 'serf', '--cluster', 'docker', '--members', '3', '--time', '8s'];
      const run = join(directory, `neighbours-${prefix.length}`);
      const controller = new TestController(run, ['--docker-host', server.host, '--profile', 'quick', ...flags], {
        prefix,
      });
      await until(() => controller.stderr.includes('load is running'), 'the cluster has formed', 120_000);
      const containers = await engine.listContainers({ filters: { label: [RUN_LABEL] } });
      const tables = containers.map(async ({ Id }) => {
        const shell = shellOfPid((await engine.getContainer(Id).inspect()).State.Pid);
        return shell.run(['ip', '-4', 'neigh', 'show', 'nud', 'all'], '');
      });
      const entries = (await Promise.all(tables)).join('\n').match(/^198\..*/gm) ?? [];
      // Each member has resolved the address of the driver, which polls it.
      expect(entries.filter((entry) => /\.254 .*lladdr/.test(entry)).length).toBeGreaterThanOrEqual(3);
      expect(entries.filter((entry) => !entry.includes('extern_learn'))).toEqual([]);
      expect([...(await verdictsOf(controller)).values()]).not.toContain('invalid');
      expect(await leftoversOf(server.host)).toEqual([]);
    });

  it('come back at new addresses when replaced, and faults apply there too', { tags: ['slow'] }, async () => {
    const controller = start('replaced', [
      '--system',
      'serf',
      '--cluster',
      'docker',
      '--members',
      '4',
      '--replace',
      'all',
      '--loss',
      '0.1',
    ]);
    const verdicts = await verdictsOf(controller);
    expect([verdicts.get('fault-effect'), verdicts.get('convergence')]).toEqual(['valid', 'valid']);
    const addresses = readHistoryLines(controller.run).flatMap(
      (line) => (line.type === 'member' && line.address) || [],
    );
    expect(new Set(addresses).size).toBe(4);
    expect(await leftoversOf(server.host)).toEqual([]);
  });

  it.each([
    [undefined, 'SIGUSR1', 'exit code 3'],
    ['SIGINT', 'SIGUSR1', 'exit code 4'],
    [undefined, '', 'exit code 5'],
  ] as const)(
    "are stopped with the adapter's signal %s, or else the image's %j",
    async (signal, StopSignal, expected) => {
      const { name: Image } = await ensureImage(engine);
      const script =
        "trap 'exit 3' USR1; trap 'exit 4' INT; trap 'exit 5' TERM; echo waiting; cat /dev/zero > /dev/null & wait";
      const log = join(directory, `stop-${signal}-${StopSignal}.log`);
      const noop = async (): Promise<void> => undefined;
      const reasons: string[] = [];
      const events = { report: noop, garbled: noop, ended: (reason: string) => reasons.push(reason) };
      const hooks = { starting: noop, started: noop, beforeStop: noop };
      const member = new ContainerProcess(
        engine,
        { Image, StopSignal, Entrypoint: ['sh', '-c', script] },
        log,
        events,
        hooks,
      );
      await until(() => existsSync(log) && readFileSync(log, 'utf8') !== '', 'it handles signals', 60_000);
      member.terminate?.({ graceMs: 1000, moves: false, isLeaving: false, signal });
      await member.ended;
      expect(reasons).toEqual([expected]);
    },
  );

  it('are paused with all their processes, not only the first', async () => {
    const { name: image } = await ensureImage(engine);
    const options = { Image: image, Entrypoint: ['sh', '-c', 'cat /dev/zero > /dev/null; true'] };
    const noop = async (): Promise<void> => undefined;
    const events = { report: () => undefined, garbled: () => undefined, ended: () => undefined };
    const hooks = { starting: () => undefined, started: noop, beforeStop: noop };
    const member = new ContainerProcess(engine, options, join(directory, 'log'), events, hooks);
    member.signal('SIGSTOP');
    await until(() => member.isStopped(), 'all processes are stopped', 20_000);
    member.signal('SIGCONT');
    await until(async () => !(await member.isStopped()), 'they go on', 20_000);
    member.signal('SIGSTOP');
    member.signal('SIGKILL');
    await member.ended;
  });

  /** Starts three Serf agents, labelled as a Compose project. */
  async function startProject(): Promise<readonly string[]> {
    const overrides = {
      overrides: [],
      faults: [],
      faultEveryMs: undefined,
      faultForMs: undefined,
      withoutState: false,
    };
    const plan = makePlan(
      {
        seed: 'a',
        nodes: 3,
        timeMs: 1000,
        protocols: ['serf'],
        profile: 'quick',
        workloads: [],
        ratePerSecond: undefined,
        ...overrides,
      },
      createRegistry(serf).catalog,
    );
    const request = { system: { ...installationOf(serf), command: serf.command }, image: undefined };
    const { image } = await ensureSystemImage(engine, request, { plan, run: '0' });
    expect(await readImageVersion(request.system, image, server.host)).toMatch(/^\d+\.\d+/);
    await engine.createNetwork({
      Name: 'shop_default',
      IPAM: { Driver: 'default', Config: [{ Subnet: `${SUBNET}.0/24` }] },
    });
    const agent = [
      'agent',
      '-bind=0.0.0.0',
      '-rpc-addr=0.0.0.0:7373',
      '-profile=local',
      `-retry-join=${SUBNET}.2`,
      '-retry-interval=1s',
    ];
    const ids: string[] = [];
    for (const name of ['a', 'b', 'c']) {
      const container = await engine.createContainer({
        name: `shop-${name}`,
        Image: image,
        Cmd: agent,
        Labels: { [PROJECT]: 'shop', 'com.docker.compose.service': name, 'com.docker.compose.container-number': '1' },
        HostConfig: { NetworkMode: 'shop_default' },
      });
      await container.start();
      ids.push(container.id);
    }
    return ids;
  }

  it('are restored after faults in attach mode, even if hearsay is killed', { tags: ['slow'] }, async () => {
    const states = async () => Promise.all(ids.map(async (id) => (await engine.getContainer(id).inspect()).State));
    const areAllRunning = async () => (await states()).every(({ Running, Paused }) => Running && !Paused);
    const attached = start('attached', ['--system', 'serf', '--attach', 'shop', '--kill', 'b', '--partition']);
    const verdicts = await verdictsOf(attached);
    expect(attached.stderr).toContain(`serf in your containers (Docker host ${server.host}): a, b, c`);
    expect(verdicts.get('fault-effect')).toBe('valid');
    expect(verdicts.get('convergence')).not.toBe('invalid');
    const measured = readHistoryLines(attached.run).flatMap((line) =>
      line.type === 'usage' && line.memoryBytes && line.openFiles ? `${line.member}/${line.boot}` : [],
    );
    expect(new Set(measured)).toEqual(new Set(['a/1', 'b/1', 'b/2', 'c/1']));
    expect(await areAllRunning()).toBe(true);
    expect(await leftoversOf(server.host)).toEqual([]);

    const killed = start('killed', ['--system', 'serf', '--attach', 'shop', '--pause', 'a', '--kill', 'b']);
    await until(async () => !(await areAllRunning()), 'a member is hurt', 60_000);
    killed.process.kill('SIGKILL');
    await killed.end();
    await until(
      async () => (await areAllRunning()) && (await leftoversOf(server.host)).length === 0,
      'all is whole again',
      60_000,
    );
  });

  it('record a new boot for a member that crashes by itself and is restarted by the engine', {
    tags: ['slow'],
  }, async () => {
    const member = engine.getContainer(ids[2] ?? '');
    await member.update({ RestartPolicy: { Name: 'always' } });
    const controller = start('returned', ['--system', 'serf', '--attach', 'shop', '--partition']);
    await until(() => controller.stderr.includes('s left'), 'the run has begun', 60_000);
    process.kill((await member.inspect()).State.Pid, 'SIGKILL');
    await controller.end();
    const lines = readFileSync(join(controller.run, 'history.jsonl'), 'utf8').trim().split('\n');
    const events = lines
      .map((line) => JSON.parse(line) as HistoryLine)
      .flatMap((line) => (line.type === 'member' && line.member === 'c' ? [line] : []))
      // A poll may fail before the engine reports the crash.
      .filter(({ event }) => event !== 'unready' && event !== 'ready');
    expect(events).toMatchObject([{ event: 'up' }, { event: 'crash' }, { event: 'up', boot: 2 }, { event: 'stop' }]);
    expect(events[1]).toHaveProperty('reason', expect.stringMatching(/^unexpected/));
  });
});
