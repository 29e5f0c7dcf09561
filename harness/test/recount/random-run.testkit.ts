/** Random small plans, with random flaws in the reference protocols, and their histories in the simulator. */

import type { HistoryLine, MemberLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { executedPlan } from '../../../domain/model/plans/executed-plan.ts';
import { storedKeyNames } from '../../../domain/model/plans/stored-keys.ts';
import type { Measurements } from '../../../domain/model/results/measurements.ts';
import type { Data } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { loadProtocols } from '../../app/load-custom-protocols.ts';
import { createOpenSim } from '../../clusters/sim/sim.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { withProbes } from '../../plan/probes.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { protocolFile } from '../calibration/calibration.testkit.ts';
import { requestOf } from '../e2e/scenario.testkit.ts';
import { fieldOf, type Run, readRun, SECOND } from './run.testkit.ts';
import { unique } from './tally.testkit.ts';

/** The values from which each setting of a reference protocol is drawn. */
const FLAWS: Readonly<Record<string, Readonly<Record<string, readonly number[]>>>> = {
  'exact-detector': {
    beatMs: [200, 330],
    timeoutMs: [450, 900, 2100],
    slowMs: [0, 700],
    blind: [0, 1, 2],
    retryMs: [0, 0, 1700, 600_000, 600_000],
    readmitMs: [0, 0, 1300, 600_000],
    failAtMs: [0, 0, 4321],
    mistakeAtMs: [0, 1234, 5432],
    suspectForMs: [0, 410],
    mistakeForMs: [0, 290, 1510, 1510],
    forgetMs: [0, 620],
    farewells: [0, 1, 2],
    failsToLeave: [0, 0, 0, 3],
    failsToRestart: [0, 0, 1],
  },
  'exact-traffic': { firstBeatMs: [250, 1400], deaf: [0, 1] },
  'exact-broadcast': {
    delayMs: [20, 700],
    loseEvery: [0, 5],
    repeatEvery: [0, 3],
    fillPerSecond: [0, 3],
    burst: [0, 20],
  },
  'exact-replica': {
    stepMs: [30, 400],
    replicates: [1, 1, 1, 0],
    dropEvery: [0, 0, 4],
    reportsApplies: [1, 1, 0],
    answerMs: [10, 60],
    flawsFrom: [0, 25],
    flawsUntil: [45, 1_000_000],
    refuseEvery: [0, 0, 1, 3],
    ignoreEvery: [0, 0, 1, 4],
    slowEvery: [0, 2, 7],
    slowMs: [100, 600],
  },
  'exact-store': {
    delayMs: [20, 600],
    downAtMs: [1210, 3330],
    downForMs: [0, 170, 700, 1900, 1900, 600_000],
    shards: [1, 3],
    repairAtMs: [0, 2500, 9000],
    waits: [0, 1],
  },
};

/** A plan has at most one protocol of each of these. */
const PROTOCOLS = [
  ['swim', 'swim', 'cassandra', 'exact-detector', 'exact-detector', 'exact-detector', 'exact-traffic'],
  ['rumor', 'bracha', 'exact-broadcast'],
  ['anti-entropy', 'hybrid', 'exact-replica', 'exact-replica', 'exact-store', 'exact-store'],
];

const { protocols } = await loadProtocols(Object.keys(FLAWS).map(protocolFile), {});

type Fault = Plan['faults'][number];
type Random = ReturnType<typeof split>;

const pickWith =
  (random: Random) =>
  <T>(items: readonly T[]): T =>
    items[random.int(items.length)] as T;

function randomFault(random: Random, id: string, members: readonly string[], timeMs: number): Fault {
  const pick = pickWith(random);
  // Round times make faults begin and end together.
  const stepMs = pick([1, 1, 1000]);
  const atMs = stepMs * Math.ceil((300 + random.int(timeMs - 2000)) / stepMs);
  const base = { id, atMs, untilMs: Math.min(timeMs, atMs + stepMs * Math.ceil((100 + random.int(4000)) / stepMs)) };
  // n1 always runs.
  const onMember = { ...base, targets: [pick(members.slice(1))] };
  const forGood = { ...onMember, untilMs: timeMs };
  const [shuffled, size] = [random.shuffle([...members]), 1 + random.int(members.length - 1)];
  const oneWay = { from: shuffled.slice(0, size), to: shuffled.slice(size) };
  const bothWays = [oneWay, { from: oneWay.to, to: oneWay.from }];
  const bridged = bothWays.map(({ from, to }) => ({ from: from.slice(-2), to: to.slice(0, 1) }));
  return pick<Fault>([
    { ...onMember, type: 'kill', restart: 'with-state' },
    { ...onMember, type: 'host-failure', restart: 'without-state' },
    { ...onMember, type: 'pause' },
    { ...onMember, type: 'leave', rejoin: true },
    { ...forGood, type: 'leave', rejoin: false },
    { ...forGood, type: 'kill', restart: 'never' },
    { ...base, type: 'partition', shape: 'chosen', cuts: bothWays },
    { ...base, type: 'partition', shape: 'chosen', cuts: pick([[oneWay], bridged]) },
    { ...base, type: 'loss', links: pick(['all', [oneWay]] as const), probability: pick([0.2, 0.5, 0.8]) },
  ]);
}

/** A member can be the target of only one process fault at a time, and of none after it is gone for good. */
const conflict = (a: Fault, b: Fault): boolean =>
  a.targets !== undefined && a.targets[0] === b.targets?.[0] && a.atMs <= b.untilMs + 600 && b.atMs <= a.untilMs + 600;

function randomPlan(seed: string): Plan {
  const random = split(seed, 'recount');
  const pick = pickWith(random);
  const names = random.sample(PROTOCOLS, 1 + random.int(3)).map(pick);
  const members = Array.from({ length: 3 + random.int(4) }, (_, index) => `n${index + 1}`);
  // An idle cluster is measured only if the load starts after 10 s.
  const [loadFromMs, timeMs] = random.next() < 0.1 ? [10_500, 13_000] : [0, 6000 + 500 * random.int(8)];
  const overrides = names.flatMap((protocol) =>
    Object.entries(FLAWS[protocol] ?? {}).map(([key, values]) => ({ protocol, key, text: String(pick(values)) })),
  );
  const options = { nodes: members.length, timeMs, protocols: names, overrides, ratePerSecond: pick([3, 8]) };
  const hasByzantine = names.includes('bracha') && members.length > 3 && random.next() < 0.4;
  const plan = makePlan(requestOf(seed, hasByzantine ? { byzantine: 'n1' } : {}, options), protocols.catalog);
  const faults = Array.from({ length: random.int(5) }, (_, index) => randomFault(random, `f${index}`, members, timeMs));
  const regions = [
    { name: 'us', members: members.slice(0, 2) },
    { name: 'eu', members: members.slice(2) },
  ];
  return {
    ...plan,
    network: { ...plan.network, ...(members.length > 4 && { regions }) },
    operations: plan.operations.filter(({ atMs }) => atMs >= loadFromMs),
    faults: [...plan.faults, ...faults.filter((a, index) => !faults.slice(0, index).some((b) => conflict(a, b)))],
    operationTimeoutMs: pick([900, 2000]),
    closing: { healAtMs: plan.closing.healAtMs, pollEveryMs: 250, deadlineMs: 4000 },
    probes: random.next() < 0.7 ? withProbes(plan, protocols.catalog.protocols).probes : undefined,
  };
}

interface MeasuredRun {
  readonly run: Run;
  readonly measured: Measurements;
}

export function randomRun(seed: string): MeasuredRun & { readonly history: readonly HistoryLine[] } {
  const plan = randomPlan(seed);
  const history: HistoryLine[] = [];
  const measured = runPlanSync({
    plan,
    cluster: 'sim',
    open: createOpenSim(protocols.byName, { traffic: true }),
    deps: protocols.analyzerDeps,
    pollLoad: true,
    record: (line) => history.push(JSON.parse(JSON.stringify(line))),
  });
  const { context } = createAnalyzer(executedPlan(plan, history), 'sim', protocols.analyzerDeps);
  const channels = context.channels.map(({ name, role, converges, bounds, claims, plan: { settings } }) => {
    const isReliable = role === 'reliable-broadcast' && claims[0]?.beyond?.(settings, context.conditions) === undefined;
    return { name, role, converges, isReliable, boundMs: bounds.convergenceMs, deliveryMs: bounds.deliveryMs };
  });
  return { run: readRun(plan, history, channels), measured, history };
}

/** A random run whose controller sent some operations late, and stalled in some seconds. */
export function randomStalledRun(seed: string): MeasuredRun {
  const { run, history } = randomRun(seed);
  const pick = pickWith(split(seed, 'stalls'));
  const lines = history.map((line) =>
    line.type === 'invoke' ? { ...line, planned: Math.max(0, line.planned - pick([0, 0, 3e8])) } : line,
  );
  for (let time = SECOND; time < run.end; time += SECOND) {
    const index = lines.findIndex((line) => 'time' in line && line.time >= time);
    lines.splice(index, 0, {
      type: 'lateness',
      since: time - SECOND,
      time,
      lateMs: pick([0, 0, 0, 90, 150, 400, 700]),
    });
  }
  const analyzer = createAnalyzer(run.plan, 'sim', protocols.analyzerDeps);
  for (const line of lines) analyzer.line(line);
  return { run: readRun(run.plan, lines, run.channels), measured: analyzer.end() };
}

/**
 * A random run whose processes were sampled, often enough for its short faults. Lines and fields are missing, some lines
 * come late, and CPU time may fall.
 */
export function randomSampledRun(seed: string): MeasuredRun {
  const { run, history } = randomRun(seed);
  const random = split(seed, 'usage');
  const lines = [...history];
  const ups = run.lines('member').filter(({ event }) => event === 'up');
  ups.forEach(({ member, life, boot = 1, time: from }, index) => {
    const until = Math.min(run.end, run.boots[index]?.exit ?? 0);
    const walk = (start: number) => {
      const [values, drift] = [{ now: start }, random.int(4)];
      return () => {
        values.now += drift - 2 + random.int(5) + (random.next() < 0.02 ? random.int(200) - 60 : 0);
        return random.next() < 0.1 ? undefined : values.now;
      };
    };
    const [cpuMs, memoryBytes, openFiles, diskBytes] = [walk(5000), walk(9000), walk(1000), walk(3000)];
    for (let time = from + 1 + random.int(1e8); time < until; time += 1e8 + random.int(2e8)) {
      const usage = { cpuMs: cpuMs(), memoryBytes: memoryBytes(), openFiles: openFiles(), diskBytes: diskBytes() };
      const arrival = time + (random.next() < 0.1 ? 5e8 : 0);
      const at = lines.findIndex((line) => line.type === 'end' || ('time' in line && line.time > arrival));
      lines.splice(at, 0, { type: 'usage', time, member, life, boot, ...usage });
    }
  });
  const analyzer = createAnalyzer(run.plan, 'sim', protocols.analyzerDeps);
  for (const line of lines) analyzer.line(line);
  return { run: readRun(run.plan, lines, run.channels), measured: analyzer.end() };
}

/** A real system has the role `membership`, whatever it stores. */
const STORES_AS_SYSTEMS = new Map(
  [...protocols.byName].map(([name, one]) => [
    name,
    one.role === 'map' ? { ...one, role: 'membership' as const } : one,
  ]),
);

const addOf = (value: number) => ({ workload: 'g-set', f: 'add', value });

/** Randomly makes a leave or a join refused, and a restart part of a deployment, which may not become or stay ready. */
function withRefusals(line: MemberLine, channel: string, random: Random): HistoryLine[] {
  const { time, member, life, event } = line;
  const refusal = (action: 'join' | 'leave'): HistoryLine[] =>
    random.next() < 0.3
      ? [{ type: 'observe', kind: 'refusal', time, member, life, channel, action, error: 'refused' }]
      : [];
  if (event === 'leave') return [line, ...refusal('leave')];
  if (event !== 'up' || (life === 1 && line.boot === 1)) return [line];
  const changes = (['ready', 'unready', 'ready'] as const).slice(0, random.int(4));
  return [
    { ...line, isDeployed: true },
    ...refusal('join'),
    ...changes.map((change): HistoryLine => ({ type: 'member', time, member, life, event: change })),
  ];
}

/**
 * A random run of a store in the shape of a real system's: it has no versions, is probed sparsely, and has keys from
 * before the run. Random keys cannot be read at the end, random stored ones are gone, and members refuse to join or
 * leave.
 * Random reads become additions to a set, which loses some.
 */
export function randomStoreRun(seed: string): MeasuredRun | undefined {
  const { run, history } = randomRun(seed);
  const store = run.plan.workloads.find(({ name }) => name === 'register')?.channel;
  if (store === undefined) return undefined;
  const random = split(seed, 'store');
  const counts = { writeOnce: random.int(12), preload: random.int(2) * 5 };
  const [written, stored] = [
    unique(run.operations.flatMap(({ value }) => fieldOf(value, 'key') ?? [])),
    storedKeyNames(counts),
  ];
  /** Returns a function that draws keys: some at no member, some at each, and some by chance. */
  const sampler = (keys: readonly string[]) => {
    const chances = keys.map(() => pickWith(random)([0, 0, 0, 0.6, 1]));
    return () => keys.filter((_, index) => random.next() < (chances[index] ?? 0));
  };
  const [drawUnread, drawGone] = [sampler([...written, ...stored]), sampler(stored)];
  const adds = run.operations.flatMap(({ f, op }) => (f === 'read' && random.next() < 0.3 ? op : []));
  const drawMissing = sampler(adds.map(String));
  const lines = history.flatMap((line): HistoryLine | HistoryLine[] => {
    if (line.type === 'invoke' && adds.includes(line.op)) return { ...line, ...addOf(line.op) };
    if ('op' in line && adds.includes(line.op)) return { ...line, f: 'add', value: null };
    if (line.type === 'member') return withRefusals(line, store, random);
    if (line.type === 'ok' && fieldOf(line.value, 'version') !== undefined)
      return { ...line, value: line.f === 'read' ? { value: fieldOf(line.value, 'value') } : undefined };
    if (line.type !== 'view' || line.channel !== store || line.view === undefined) return line;
    const [entries, unread] = [line.view as Readonly<Record<string, readonly Data[]>>, drawUnread()];
    const isRead = (key: string): boolean => !unread.includes(key);
    const values = Object.fromEntries(written.filter(isRead).map((key) => [key, entries[key]?.[1] ?? null]));
    const wrong = Object.fromEntries(
      drawGone()
        .filter(isRead)
        .map((key) => [key, null]),
    );
    const missing = drawMissing();
    const view = {
      values,
      numbers: adds.filter((number) => !missing.includes(String(number))),
      stored: { ...counts, wrong, unread: stored.filter((key) => !isRead(key)) },
    };
    return { ...line, view, digest: JSON.stringify(view) };
  });
  const { probes } = run.plan;
  const plan: Plan = {
    ...run.plan,
    operations: run.plan.operations.map((one) => (adds.includes(one.id) ? { ...one, ...addOf(one.id) } : one)),
    probes: probes && { ...probes, channels: probes.channels.map((channel) => ({ ...channel, isSparse: true })) },
    systemData: { isCompared: true, writeOnceKeys: counts.writeOnce },
    ...(counts.preload > 0 && { preload: { keys: counts.preload, channels: [] } }),
  };
  const analyzer = createAnalyzer(plan, 'sim', { ...protocols.analyzerDeps, protocols: STORES_AS_SYSTEMS });
  for (const line of lines) analyzer.line(line);
  return { run: readRun(plan, lines, run.channels), measured: analyzer.end() };
}

/**
 * A random run in the shape of a real system's: its membership protocol takes the writes, and random reads show them.
 */
export function randomSystemRun(seed: string): MeasuredRun | undefined {
  const { run, history } = randomRun(seed);
  const membership = run.channels.find(({ role }) => role === 'membership');
  const store = run.plan.workloads.find(({ name }) => name === 'register')?.channel;
  if (membership === undefined || store === undefined) return undefined;
  const [channel, random] = [membership.name, split(seed, 'read-back')];
  const reads = run.operations
    .filter(({ f }) => f === 'write' && random.next() < 0.8)
    .flatMap(({ op: operation, end }) =>
      [...run.members, ...run.members].flatMap((member): HistoryLine[] => {
        const after = end.time + random.int(1e9);
        const time = after + random.int(2e8);
        const life = run.bootAt(member, time)?.life;
        if (life === undefined || time > run.end || random.next() < 0.3) return [];
        const result = { found: random.next() < 0.95, ...(random.next() < 0.8 && { after }) };
        return [{ type: 'observe', kind: 'read-back', time, member, life, channel, operation, ...result }];
      }),
    );
  const moved = history.flatMap((line): HistoryLine[] => {
    if (line.type === 'invoke') return [{ ...line, channel }];
    return 'channel' in line && line.channel !== channel ? [] : [line];
  });
  const plan: Plan = {
    ...run.plan,
    channels: run.plan.channels.filter(({ name }) => name === channel),
    operations: run.plan.operations.map((operation) => ({ ...operation, channel })),
    systemData: { isCompared: true, readsPerSecond: 300 },
  };
  const launches = run.boots.flatMap(({ member, exit, next }): HistoryLine[] => {
    const life = run.bootAt(member, next)?.life;
    return life === undefined ? [] : [{ type: 'process', event: 'start', member, life, time: (exit + next) / 2 }];
  });
  const lines = [...moved, ...reads, ...launches].filter((line) => 'time' in line).sort((a, b) => a.time - b.time);
  const analyzer = createAnalyzer(plan, 'sim', protocols.analyzerDeps);
  for (const line of lines) analyzer.line(line);
  return { run: readRun(plan, lines, [membership]), measured: analyzer.end() };
}
