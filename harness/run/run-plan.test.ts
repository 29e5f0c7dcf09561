import { expect, it } from 'vitest';
import type { CheckContext } from '../../domain/facts/checker.ts';
import { testPlan } from '../../domain/facts/metrics/metrics.testkit.ts';
import type { Cluster, ClusterOptions } from '../../domain/model/cluster.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { RunProgress } from './director.ts';
import { declared, fakeCluster, MS, operation, type PlanChanges, smallPlan } from './fakes.testkit.ts';
import { type PlanRunOptions, runPlan, runPlanSync } from './run-plan.ts';

/** A run whose timers never fire, so that no member starts. `during` is called while the cluster runs. */
function idleRun(during: () => Promise<void> | undefined = () => undefined) {
  const lines: HistoryLine[] = [];
  const nothing = (): void => undefined;
  const cluster: Partial<Cluster> = { now: () => 0, at: nothing, finish: nothing, effects: () => ({}), run: during };
  const options = {
    plan: { ...testPlan(), channels: [], workloads: [] },
    cluster: 'sim',
    open: () => cluster as Cluster,
    deps: { protocols: new Map(), checkers: [], measures: false },
    record: (line: HistoryLine) => void lines.push(line),
  } satisfies PlanRunOptions;
  return { options, lines };
}

it.each(['before', 'during', 'after'])('an abort %s the run', async (when) => {
  const controller = new AbortController();
  if (when === 'before') controller.abort();
  const { options, lines } = idleRun(() => void (when === 'during' && controller.abort()));
  const { interrupted } = await runPlan({ ...options, signal: controller.signal });
  controller.abort();
  expect(interrupted).toBe(when !== 'after');
  expect(lines.some((line) => line.type === 'phase' && line.phase === 'heal')).toBe(interrupted);
  expect(lines.at(-1)).toMatchObject({ type: 'end', outcome: interrupted ? 'interrupted' : 'completed' });
});

it('rejects if the heal of an aborted run cannot be recorded', async () => {
  const controller = new AbortController();
  const { options } = idleRun(() => void controller.abort());
  const record = (line: HistoryLine): void => {
    if (line.type === 'phase' && line.phase === 'heal') throw new Error('the disk is full');
  };
  await expect(runPlan({ ...options, record, signal: controller.signal })).rejects.toThrow('the disk is full');
});

it.each(['sim', 'local'])('records and watches every line on %s', async (cluster) => {
  const { options, lines } = idleRun();
  const watched: HistoryLine[] = [];
  await runPlan({ ...options, cluster, watch: () => (line) => void watched.push(line) });
  expect([lines[0]?.type, lines.at(-1)?.type]).toEqual(['phase', 'end']);
  expect(watched).toEqual(lines);
});

it('runs only a synchronous cluster synchronously', () => {
  expect(runPlanSync(idleRun().options).interrupted).toBe(false);
  expect(() => runPlanSync(idleRun(() => Promise.resolve()).options)).toThrow('is not synchronous');
});

/** A run on a fake cluster. `script` is called once that is open. */
function scriptedRun(
  changes: PlanChanges = {},
  script?: (fake: ReturnType<typeof fakeCluster>, options: ClusterOptions) => void,
) {
  const plan = smallPlan(changes);
  const [lines, watched, contexts]: [HistoryLine[], HistoryLine[], CheckContext[]] = [[], [], []];
  const options = {
    plan,
    cluster: 'sim',
    open(clusterOptions: ClusterOptions): Cluster {
      const fake = fakeCluster(plan, clusterOptions.events);
      script?.(fake, clusterOptions);
      return fake.cluster;
    },
    deps: { protocols: declared({ bounds: () => ({ detectionMs: 2000 }) }), checkers: [], measures: false },
    record: (line: HistoryLine) => void lines.push(line),
    watch(context: CheckContext) {
      contexts.push(context);
      return (line: HistoryLine) => void watched.push(line);
    },
  } satisfies PlanRunOptions;
  return { options, lines, watched, contexts };
}

it.each([
  ['asynchronously', 'local', [5, 7]],
  ['asynchronously', 'sim', [7, 5]],
  ['synchronously', 'local', [7, 5]],
])(
  'a run made %s on %s reports its progress, and records late lines in the order %j',
  async (how, cluster, expected) => {
    const { options, lines } = scriptedRun({}, ({ at }, { events }) =>
      at(10, () => {
        for (const ms of [7, 5]) events.clocks?.({ type: 'clocks', time: ms * MS, hosts: [] });
      }),
    );
    const readers: (() => RunProgress)[] = [];
    await (how === 'synchronously' ? runPlanSync : runPlan)({
      ...options,
      cluster,
      onStart: (progress) => void readers.push(progress),
    });
    expect(lines.flatMap((line) => (line.type === 'clocks' ? line.time / MS : []))).toEqual(expected);
    expect(readers.map((progress) => progress().phase)).toEqual(['done']);
  },
);

it.each([
  [100, ['n3'], 3000],
  [1000, [], 2000],
])(
  'lines are analyzed once the role of a fault at %i ms is resolved, or the run has ended',
  (atMs, targets, finalMs) => {
    const faults = [
      { id: 'k', type: 'kill', restart: 'never', atMs, untilMs: 1000, targets: ['n2', 'n3'], role: 'leader' },
    ] as const;
    const { options, lines, watched, contexts } = scriptedRun(
      { faults, closing: { deadlineMs: finalMs - 1000 } },
      ({ at }, { events }) => {
        at(50, () => events.observe('n3', 1, 'c', { kind: 'roles', roles: ['leader'] }, 50 * MS));
        at(500, () => expect(watched.length).toBe(atMs < 500 ? lines.length : 0));
      },
    );
    runPlanSync(options);
    expect(watched).toEqual(lines);
    expect(contexts.map(({ plan, timeline }) => [plan.faults[0]?.targets, timeline.finalAt])).toEqual([
      [targets, finalMs * MS],
    ]);
  },
);

it('waits for no broadcast at a member that a fault on its role has wiped', () => {
  const faults = [
    { id: 'k', type: 'kill', restart: 'without-state', atMs: 100, untilMs: 200, targets: ['n3'], role: 'leader' },
  ] as const;
  const { options, contexts } = scriptedRun({ faults }, ({ at }, { events }) =>
    at(50, () => {
      events.observe('n3', 1, 'c', { kind: 'roles', roles: ['leader'] }, 50 * MS);
      for (const member of ['n1', 'n2'])
        events.observe(
          member,
          1,
          'c',
          { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 0, value: 'v' },
          50 * MS,
        );
    }),
  );
  runPlanSync({ ...options, deps: { ...options.deps, protocols: declared({ role: 'consensus' }) } });
  expect(contexts[0]?.timeline.finalAt).toBe(2000 * MS);
});

it.each<[boolean, true | undefined, boolean]>([
  [true, undefined, true],
  [false, undefined, false],
  [false, true, true],
])('with measures %s and system %s, probes are sent: %s', (measures, system, expected) => {
  const { options, lines } = scriptedRun({
    channels: [
      { name: 'c', protocol: 'c', settings: {} },
      { name: 'd', protocol: 'd', settings: {}, system },
    ],
    operations: [operation(0, 50, 'n1', 'write')],
    probes: { everyMs: 500, members: 1, channels: [{ channel: 'c', keys: 1 }] },
  });
  const realSystem = { name: 'd', role: 'membership', converges: true, claims: [], bounds: () => ({}) };
  const protocols = [...declared({}).values(), realSystem] as unknown as PlanRunOptions['deps']['protocols'];
  runPlanSync({ ...options, deps: { protocols, checkers: [], measures } });
  expect(lines.some(({ type }) => type === 'probes')).toBe(expected);
});
