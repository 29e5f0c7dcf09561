/**
 * The simulations of `capacity`. Each seed has a run without a crash, one with a crash and a restart, and runs for
 * failure detection.
 */

import { setImmediate } from 'node:timers/promises';
import { BYTE_COUNTS } from '../../domain/facts/bandwidth.ts';
import { meanKey, peakKey } from '../../domain/facts/metrics/declarations/bandwidth.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { maxPreloadKeys } from '../../domain/model/plans/preload.ts';
import { type Measurements, readMetric } from '../../domain/model/results/measurements.ts';
import { combineVerdicts } from '../../domain/model/verdict.ts';
import { withExpectedFailures } from '../../domain/slo/expected-failures.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { NEMESES } from '../../nemesis/registry.ts';
import { InterruptedError } from '../../util/errors.ts';
import { median } from '../../util/statistics.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import { protocolSubject } from '../app/subjects/protocols.ts';
import { createOpenSim, type SimCluster } from '../clusters/sim/sim.ts';
import { runExperiment } from '../gates/runner/experiment.ts';
import { makePlan, withDeadline } from '../plan/make-plan.ts';
import { checkMessageSize, whyNoValues } from '../plan/message-size.ts';
import type { PlanRequest, RequestedFault } from '../plan/plan-request.ts';
import { runPlanSync } from '../run/run-plan.ts';
import { rerunIfStalled } from '../subjects/watchdog/watchdog.ts';
import { type CatchUp, catchUpKeys, watchCatchUp, withCatchUp } from './catch-up.ts';
import { withCrash } from './crash.ts';
import { loadLimitOf } from './load-limit.ts';
import { networkAt, withEvenLoad } from './network.ts';
import { PhaseTraffic, type PhaseWindows, withTraffic } from './phase-traffic.ts';
import type { Progress } from './progress.ts';
import type { Trial } from './rate-search.ts';
import { type CapacityRequest, loadMs, loadsOf } from './request.ts';
import { aggregateCapacity, type Capacity, type CapacityRun, type PreformedRun, scopedName } from './rows.ts';
import type { RunSpec } from './run-spec.ts';
import { expectationsOf } from './theory.ts';

/** One crash is a poor sample: it may happen just before or just after the victim's turn to be probed. */
export const CRASH_SAMPLES = 3;
/** Late enough for joins to have settled. */
const CRASH_AT_MS = { quick: 30_000, default: 60_000 } as const;
/** In a cluster that starts formed, only one member joins. */
const PREFORMED_CRASH_AT_MS = 5000;
/** Without data to catch up on, the syncs of a rejoin are over within three seconds. */
const PREFORMED_REJOIN_MS = 5000;

type SimulatedRequest = CapacityRequest & Pick<PlanRequest, 'hasFormed'> & Pick<RunSpec, 'isInTurns'>;

const crashSeeds = (seed: string): string[] =>
  Array.from({ length: CRASH_SAMPLES }, (_, index) => `${seed}-${index + 1}`);

export function lossFaults(loss: number): RequestedFault[] {
  const nemeses = NEMESES.filter(({ type }) => type === 'loss' && loss > 0);
  return nemeses.map((nemesis) => ({ nemesis, argument: nemesis.parse(String(loss)) }));
}

/**
 * Builds one plan. Plans are built on demand because all of them together may not fit in memory. Throws a UserError.
 */
export function simulatedPlan(request: SimulatedRequest, nodes: number, seed: string, protocols: ProtocolSet): Plan {
  const { regions, uplink: uplinks } = networkAt({ ...request, uplink: request.uplinks }, nodes, request.asked[0]);
  const [faults, timeMs] = [lossFaults(request.loss), loadMs(request, nodes)];
  const plan = makePlan({ ...request, regions, uplinks, faults, nodes, seed, timeMs }, protocols.catalog);
  checkMessageSize(plan, protocols.catalog.protocols);
  return withEvenLoad(plan, request.isInTurns ? [0, 0] : [timeMs / 2, timeMs]);
}

function simulate(plan: Plan, protocols: ProtocolSet, windows: PhaseWindows) {
  return rerunIfStalled(() => {
    const traffic = new PhaseTraffic(windows);
    const [open, deps] = [createOpenSim(protocols.byName), protocols.analyzerDeps];
    const run = runPlanSync({ plan, cluster: 'sim', open, deps, pollLoad: false, watch: traffic.watch });
    return { ...run, ...traffic.steadyLoad(), phases: traffic.phases() };
  });
}

/** A client's read of the member list sends nothing between members. */
const withoutViewReads = (plan: Plan): Plan => ({
  ...plan,
  operations: plan.operations.filter(({ f }) => f !== 'members'),
});

/** Returns the traffic in each set of windows. The run has no verdict and no metrics, and ends after the load. */
function simulateTraffic(plan: Plan, protocols: ProtocolSet, windows: readonly PhaseWindows[]) {
  return rerunIfStalled(() => {
    const traffic = windows.map((each) => new PhaseTraffic(each));
    runPlanSync({
      plan: withoutViewReads(plan),
      cluster: 'sim',
      deps: { ...protocols.analyzerDeps, checkers: [], measures: false },
      pollLoad: false,
      open(options) {
        const sim = createOpenSim(protocols.byName)(options);
        sim.at(plan.closing.healAtMs * NS_PER_MS + 1, () => sim.finish());
        return sim;
      },
      watch(context) {
        const sinks = traffic.map(({ watch }) => watch(context));
        return (line) => {
          for (const sink of sinks) sink(line);
        };
      },
    });
    return traffic.map((each) => each.phases());
  });
}

/** Measures the detection of a crash at `atMs`. The run ends once every other member has marked the victim dead. */
function simulateDetection(plan: Plan, atMs: number, protocols: ProtocolSet): Measurements {
  const { members, channels } = plan;
  const detections = new Set<string>();
  let sim: SimCluster;
  const { metrics, metricBounds } = runPlanSync({
    plan: withCrash(withoutViewReads(plan), atMs, 2 * atMs),
    cluster: 'sim',
    deps: { ...protocols.analyzerDeps, checkers: [] },
    pollLoad: false,
    open: (options) => (sim = createOpenSim(protocols.byName, { traffic: false })(options)),
    record(line) {
      if (line.type !== 'observe' || line.kind !== 'status' || line.status !== 'dead') return;
      if (line.subject !== members.at(-1)?.name || line.time < atMs * NS_PER_MS) return;
      detections.add(`${line.channel} ${line.member}`);
      if (detections.size === channels.length * (members.length - 1)) sim.finish();
    },
  });
  return { metrics, metricBounds };
}

/** Keeps the message size and the state only if one of these protocols has a use for them. */
function withOnly(protocols: readonly string[], request: CapacityRequest, { byName }: ProtocolSet): CapacityRequest {
  const overrides = request.overrides.filter(({ protocol }) => protocols.includes(protocol));
  const kept = protocols.flatMap((name) => byName.get(name) ?? []);
  const messageBytes = whyNoValues(kept) === undefined ? request.messageBytes : undefined;
  const preloadKeys = kept.some((each) => maxPreloadKeys(each) > 0) ? request.preloadKeys : undefined;
  return { ...request, protocols, workloads: undefined, overrides, messageBytes, preloadKeys };
}

/** Only membership protocols take part. Returns undefined if there is none. */
function detectionRuns(
  request: CapacityRequest,
  { members, seed }: Plan,
  protocols: ProtocolSet,
): CapacityRun['crashes'] {
  const detectors = request.protocols.filter((name) => protocols.byName.get(name)?.role === 'membership');
  if (detectors.length === 0) return undefined;
  const atMs = CRASH_AT_MS[request.profile];
  const adjusted = { ...withOnly(detectors, request, protocols), timeMs: 2 * atMs };
  return crashSeeds(seed).map((each) => {
    const plan = simulatedPlan(adjusted, members.length, each, protocols);
    return rerunIfStalled(() => simulateDetection(plan, atMs, protocols));
  });
}

/**
 * Returns the traffic around a crash at `atMs`. All protocols take part, since a restarted member catches up on their
 * data.
 */
function restartTraffic(request: SimulatedRequest, nodes: number, seed: string, atMs: number, protocols: ProtocolSet) {
  const downMs = CRASH_AT_MS[request.profile] / 2;
  const backMs = atMs + downMs;
  const hasData = request.protocols.some((name) => protocols.byName.get(name)?.role !== 'membership');
  const timeMs = backMs + (request.hasFormed && !hasData ? PREFORMED_REJOIN_MS : downMs / 2);
  const plan = withCrash(simulatedPlan({ ...request, timeMs }, nodes, seed, protocols), atMs, backMs);
  const windows = { crash: [atMs, backMs], restart: [backMs, timeMs] } as const;
  return simulateTraffic(plan, withLastJoining(protocols, plan), [windows])[0] ?? {};
}

/** Returns whether further restarts would hardly move the medians: most have had the same peaks, within 2%. */
function peaksAgree(runs: readonly Measurements[]): boolean {
  if (runs.length < MIN_RESTARTS) return false;
  return BYTE_COUNTS.every((count) => {
    const peaks = runs.map(({ metrics }) => Number(metrics[peakKey(count)]));
    const middle = median(peaks);
    return peaks.filter((peak) => Math.abs(peak - middle) <= 0.02 * middle).length >= 0.75 * peaks.length;
  });
}

/** Yields the peaks in larger clusters: of one restart per seed, and up to `CRASH_SAMPLES` while they scatter. */
function* preformedPeaks(request: CapacityRequest, protocols: ProtocolSet, options: SimulationOptions) {
  for (const members of options.skipsRestart ? [] : restartSizes(request, protocols)) {
    const runs: Measurements[] = [];
    for (const seed of request.seeds.flatMap(crashSeeds)) {
      if (runs.length >= request.seeds.length && peaksAgree(runs)) break;
      options.progress?.start({ ...request, members }, runs.length + 1);
      const phases = restartTraffic({ ...request, hasFormed: true }, members, seed, PREFORMED_CRASH_AT_MS, protocols);
      const run = withTraffic({ members, metrics: {} }, phases);
      runs.push(run);
      yield run;
    }
  }
}

/** Yields the means in larger clusters, of the protocols that can start formed: of one window per seed. */
function* preformedMeans(request: CapacityRequest, protocols: ProtocolSet, { progress }: SimulationOptions) {
  const able = request.protocols.filter((name) => protocols.byName.get(name)?.startsFormed);
  if (able.length === 0) return;
  const windowMs = CRASH_AT_MS[request.profile] / 2;
  const scopes = able.length === request.protocols.length ? ['', ...able] : able;
  const names = scopes.flatMap((scope) => BYTE_COUNTS.map((count) => scopedName(scope, meanKey(count))));
  for (const members of steadySizes(request)) {
    const windowsPerRun = Math.floor(MAX_MEMBER_WINDOWS / members);
    for (let first = 0; first < request.seeds.length; first += windowsPerRun) {
      progress?.start({ ...request, members }, first + 1);
      const seeds = request.seeds.slice(first, first + windowsPerRun);
      const windows = seeds.map((_, at): PhaseWindows => ({ steady: [(at + 1) * windowMs, (at + 2) * windowMs] }));
      const timeMs = (seeds.length + 1) * windowMs;
      const plan = simulatedPlan(
        { ...withOnly(able, request, protocols), timeMs, hasFormed: true },
        members,
        seeds[0] ?? '',
        protocols,
      );
      for (const { steady } of simulateTraffic(plan, protocols, windows)) {
        const means = Object.entries(steady?.means ?? {}).filter(([name]) => names.includes(name));
        yield { members, metrics: Object.fromEntries(means) };
      }
    }
  }
}

export interface SimulationOptions {
  readonly progress?: Progress;
  /** Checked before each seed. */
  readonly signal?: AbortSignal | undefined;
  /** Further statistics to aggregate; see `aggregateCapacity`. */
  readonly wanted?: readonly string[];
  /** Leaves out the runs with a restart, for a caller that reads no peaks. */
  readonly skipsRestart?: true;
}

function simulateSeed(request: CapacityRequest, plan: Plan, protocols: ProtocolSet, options: SimulationOptions) {
  const { healAtMs } = plan.closing;
  // The updates of the joins keep spreading after bootstrap, for longer in larger clusters.
  const run = simulate(plan, protocols, { bootstrap: [0, healAtMs / 2], steady: [healAtMs / 2, healAtMs] });
  const { bootstrap, ...steady } = run.phases;
  const [nodes, hasRestart] = [plan.members.length, options.skipsRestart !== true];
  const crashAtMs = loadMs({ ...request, timeMs: undefined }, nodes) / 2;
  const { metrics, metricBounds } = withTraffic(run, {
    ...steady,
    ...(bootstrap && readMetric(run, 'forming_ms') && { bootstrap }),
    ...(hasRestart && restartTraffic(request, nodes, plan.seed, crashAtMs, protocols)),
  });
  const crashes = detectionRuns(request, plan, protocols);
  const { seed, members, channels, workloads } = plan;
  return {
    seed,
    plan: { members, channels, workloads },
    properties: run.properties,
    metrics,
    metricBounds,
    crashes,
    limit: loadLimitOf(run),
  };
}

async function throwIfAborted({ signal }: SimulationOptions): Promise<void> {
  // An abort from another thread arrives only through the event loop.
  await setImmediate();
  if (signal?.aborted) throw new InterruptedError();
}

/** Simulates the steady state for `--find rate`. */
export async function simulateTrial(
  request: CapacityRequest,
  { members, ...spec }: RunSpec,
  protocols: ProtocolSet,
  options: SimulationOptions,
): Promise<Trial> {
  await throwIfAborted(options);
  options.progress?.start({ ...spec, members });
  const timeMs = loadMs(request, members) * (spec.kind === 'confirmation' ? 2 : 1);
  const plan = simulatedPlan({ ...request, ...spec, timeMs }, members, request.seeds[0] ?? '', protocols);
  const run = simulate(plan, protocols, { steady: [timeMs / 2, timeMs] });
  return { ...withExpectedFailures(withTraffic(run, run.phases), plan, request.expect), plan };
}

/** Returns the protocols with shared state, if clients write to it or it is preloaded. */
function storesOf({ protocols, preloadKeys, workloads }: CapacityRequest, { byName }: ProtocolSet): AnyProtocol[] {
  const isUsed = preloadKeys !== undefined || workloads?.includes('register') !== false;
  return isUsed ? protocols.flatMap((name) => byName.get(name) ?? []).filter(maxPreloadKeys) : [];
}

export function simulateCatchUp(request: CapacityRequest, protocols: ProtocolSet, { progress }: SimulationOptions) {
  const stores = storesOf(request, protocols);
  const names = stores.map(({ name }) => name);
  const [members, timeMs] = [Math.max(...request.members), CRASH_AT_MS[request.profile]];
  return catchUpKeys(loadsOf(request), stores).map((preloadKeys): CatchUp => {
    progress?.start({ members, preloadKeys, kind: 'catch-up' });
    const alone = { ...withOnly(names, request, protocols), timeMs, preloadKeys };
    const base = simulatedPlan(alone, members, request.seeds[0] ?? '', protocols);
    const plan = withDeadline(withCatchUp(base, timeMs / 2, timeMs), stores);
    return rerunIfStalled(() => {
      const { line, result } = watchCatchUp(plan);
      const deps = { ...protocols.analyzerDeps, checkers: [] };
      runPlanSync({ plan, cluster: 'sim', open: createOpenSim(protocols.byName), deps, pollLoad: false, record: line });
      return result();
    });
  });
}

async function simulateSize(
  request: CapacityRequest,
  nodes: number,
  protocols: ProtocolSet,
  options: SimulationOptions,
): Promise<CapacityRun[]> {
  const log = (line: string): void => options.progress?.log(line);
  const { seeds } = request;
  const runs: CapacityRun[] = [];
  const planOf = (run: number): Plan => simulatedPlan(request, nodes, seeds[run - 1] ?? '', protocols);
  await runExperiment({
    arms: [{ target: { cluster: 'sim', subject: protocolSubject(protocols) }, planOf }],
    runs: seeds.length,
    // These simulations never yield and store nothing, so Ctrl-C is left to end the process at once.
    signal: new AbortController().signal,
    log,
    executor: {
      async execute({ plan }, { run }) {
        await throwIfAborted(options);
        options.progress?.start({ ...request, members: nodes }, run);
        return { result: withExpectedFailures(simulateSeed(request, plan, protocols, options), plan, request.expect) };
      },
    },
    observer: {
      finished({ properties, ...measured }) {
        runs.push({ ...measured, properties, verdict: combineVerdicts(properties) });
        for (const { name, channel, verdict, reason } of properties) {
          if (verdict === 'invalid' || verdict === 'unknown')
            log(`  ${verdict}: ${name} (${channel ?? 'all'}): ${reason}`);
        }
      },
    },
  });
  if (options.signal?.aborted) throw new InterruptedError();
  return runs;
}

export async function simulateCapacity(
  request: CapacityRequest,
  protocols: ProtocolSet,
  options: SimulationOptions,
): Promise<Capacity> {
  const { seeds } = request;
  const runs: CapacityRun[] = [];
  for (const nodes of request.members) runs.push(...(await simulateSize(request, nodes, protocols, options)));
  const preformed: PreformedRun[] = [];
  for (const samples of [preformedMeans, preformedPeaks]) {
    for (const sample of samples(request, protocols, options)) {
      preformed.push(sample);
      await throwIfAborted(options);
    }
  }
  const plan = simulatedPlan(request, request.members[0] ?? 0, seeds[0] ?? '', protocols);
  const sizes = new Set([...request.members, ...request.asked]);
  const expectations = [...sizes].flatMap((nodes) => expectationsOf(plan, nodes, request.loss));
  return aggregateCapacity(runs, expectations, options.wanted, preformed);
}

/** The simulations of one size and seed count as one run. */
export function expectedRuns(request: CapacityRequest, protocols: ProtocolSet): number {
  const [loads, seeds] = [loadsOf(request), request.seeds.length];
  const preformed =
    steadySizes(request).length + restartSizes(request, protocols).length * Math.max(seeds, MIN_RESTARTS);
  const catchUps = catchUpKeys(loads, storesOf(request, protocols)).length;
  return loads.length * (request.members.length * seeds + preformed) + catchUps;
}

// Short runs of a cluster that starts formed. Without the bootstrap, they are cheap at sizes that are otherwise
// extrapolated.

/** One run takes about two seconds of CPU per 1,000 members. */
const MAX_PREFORMED_SIZE = 2000;
/** The range of five samples holds their true median with 94% confidence. */
const MIN_RESTARTS = 5;
/** Consecutive windows share one run and its warm-up. This limit on members times windows bounds the run's memory. */
const MAX_MEMBER_WINDOWS = 2500;
/** Where the mean is tested if `--slo` is to find the size. */
const SEARCH_SIZES = [200, 500, MAX_PREFORMED_SIZE];

/** Returns the requested sizes at which only a crash and a restart are simulated. */
function restartSizes({ asked, members, protocols }: CapacityRequest, { byName }: ProtocolSet): number[] {
  if (!protocols.every((name) => byName.get(name)?.startsFormed)) return [];
  return asked.filter((size) => !members.includes(size) && size <= MAX_PREFORMED_SIZE);
}

/**
 * Returns the sizes at which the steady state is simulated, to test the fit of the mean. Under packet loss, every
 * member gossips the false suspicions of all others, which small clusters hardly show.
 */
function steadySizes({ asked, members, loss }: CapacityRequest): number[] {
  const wanted = asked.length > 0 ? asked.map((size) => Math.min(size, MAX_PREFORMED_SIZE)) : SEARCH_SIZES;
  return loss === 0 ? [] : [...new Set(wanted)].filter((size) => size > Math.max(...members));
}

/**
 * Returns the protocols with the plan's last member joining through its seeds. A member that starts formed would skip
 * the join at its restart too, and with it several full-state syncs: more than half of the peak at 150 members of
 * `consul`.
 */
function withLastJoining(protocols: ProtocolSet, { members }: Plan): ProtocolSet {
  const last = members.at(-1)?.name;
  const joining = (protocol: AnyProtocol): AnyProtocol => ({
    ...protocol,
    init: (ctx) => protocol.init(ctx.self === last ? { ...ctx, hasFormed: undefined } : ctx),
  });
  const byName = new Map([...protocols.byName].map(([name, each]) => [name, each.startsFormed ? joining(each) : each]));
  return { ...protocols, byName };
}
