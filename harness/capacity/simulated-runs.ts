/**
 * The simulations of `capacity`. Each seed has a run without a crash, one with a crash and a restart, and runs for
 * failure detection.
 */

import { setImmediate } from 'node:timers/promises';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { NEMESES } from '../../nemesis/registry.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import { protocolSubject } from '../app/subjects/protocols.ts';
import { createOpenSim } from '../clusters/sim/sim.ts';
import { BYTE_COUNTS } from '../facts/bandwidth.ts';
import { meanKey } from '../facts/metrics/declarations/bandwidth.ts';
import { runExperiment } from '../gates/runner/experiment.ts';
import { InterruptedError } from '../model/errors.ts';
import type { Plan } from '../model/plan.ts';
import { readMetric } from '../model/results/measurements.ts';
import { combineVerdicts } from '../model/verdict.ts';
import { makePlan } from '../plan/make-plan.ts';
import type { PlanRequest, RequestedFault } from '../plan/plan-request.ts';
import { scaledTo } from '../plan/regions.ts';
import { runPlanSync } from '../run/run-plan.ts';
import { withExpectedFailures } from '../slo/expected-failures.ts';
import { rerunIfStalled } from '../subjects/watchdog/watchdog.ts';
import { formatDuration, plural } from '../util/format.ts';
import { withCrash } from './crash.ts';
import { pointText } from './load.ts';
import { PhaseTraffic, withTraffic } from './phase-traffic.ts';
import type { Trial } from './rate-search.ts';
import { type CapacityRequest, loadMs, MAX_SIMULATED_SIZE } from './request.ts';
import { aggregateCapacity, type Capacity, type CapacityRun, scopedName } from './rows.ts';
import { expectationsOf } from './theory.ts';

/** One crash is a poor sample: it may happen just before or just after the victim's turn to be probed. */
export const CRASH_SAMPLES = 3;
/** Late enough for joins to have settled. */
const CRASH_AT_MS = { quick: 30_000, default: 60_000 } as const;
/** In a cluster that starts formed, only one member joins. */
const PREFORMED_CRASH_AT_MS = 5000;

type SimulatedRequest = CapacityRequest & Pick<PlanRequest, 'hasFormed'>;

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
  const regions = request.regions && scaledTo(request.regions, nodes);
  const [faults, timeMs] = [lossFaults(request.loss), loadMs(request, nodes)];
  return makePlan({ ...request, regions, faults, nodes, seed, timeMs }, protocols.catalog);
}

function simulate(plan: Plan, protocols: ProtocolSet, windows: ConstructorParameters<typeof PhaseTraffic>[0] = {}) {
  return rerunIfStalled(() => {
    const traffic = new PhaseTraffic(windows);
    const [open, deps] = [createOpenSim(protocols.byName), protocols.analyzerDeps];
    return { ...runPlanSync({ plan, cluster: 'sim', open, deps, watch: traffic.watch }), phases: traffic.phases() };
  });
}

function withOnly(protocols: readonly string[], request: CapacityRequest): CapacityRequest {
  const overrides = request.overrides.filter(({ protocol }) => protocols.includes(protocol));
  return { ...request, protocols, workloads: undefined, overrides };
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
  const adjusted = { ...withOnly(detectors, request), timeMs: 2 * atMs };
  return crashSeeds(seed).map((each) => {
    const plan = simulatedPlan(adjusted, members.length, each, protocols);
    const { metrics, metricBounds } = simulate(withCrash(plan, atMs, 2 * atMs), protocols);
    return { metrics, metricBounds };
  });
}

/**
 * Returns the traffic around a crash at `atMs`. All protocols take part, since a restarted member catches up on their
 * data.
 */
function restartTraffic(request: SimulatedRequest, nodes: number, seed: string, atMs: number, protocols: ProtocolSet) {
  const downMs = CRASH_AT_MS[request.profile] / 2;
  const [backMs, timeMs] = [atMs + downMs, atMs + 1.5 * downMs];
  const plan = withCrash(simulatedPlan({ ...request, timeMs }, nodes, seed, protocols), atMs, backMs);
  const windows = { crash: [atMs, backMs], restart: [backMs, timeMs] } as const;
  return simulate(plan, withLastJoining(protocols, plan), windows).phases;
}

/** Returns a seed's peaks in larger clusters. */
function preformedPeaks(request: CapacityRequest, seed: string, protocols: ProtocolSet, { log }: SimulationOptions) {
  return restartSizes(request, protocols).flatMap((members) => {
    log?.(`${members} members: simulating ${plural(CRASH_SAMPLES, 'restart')}\n`);
    return crashSeeds(seed).map((each) => {
      const phases = restartTraffic({ ...request, hasFormed: true }, members, each, PREFORMED_CRASH_AT_MS, protocols);
      return { members, ...withTraffic({ metrics: {} }, phases) };
    });
  });
}

/** Returns a seed's means in larger clusters, of the protocols that can start formed. */
function preformedMeans(request: CapacityRequest, seed: string, protocols: ProtocolSet, { log }: SimulationOptions) {
  const able = request.protocols.filter((name) => protocols.byName.get(name)?.startsFormed);
  if (able.length === 0) return [];
  const timeMs = CRASH_AT_MS[request.profile];
  const scopes = able.length === request.protocols.length ? ['', ...able] : able;
  const names = scopes.flatMap((scope) => BYTE_COUNTS.map((count) => scopedName(scope, meanKey(count))));
  return steadySizes(request).map((members) => {
    log?.(`${members} members: simulating the steady state\n`);
    const plan = simulatedPlan({ ...withOnly(able, request), timeMs, hasFormed: true }, members, seed, protocols);
    const { means = {} } = simulate(plan, protocols, { steady: [timeMs / 2, timeMs] }).phases.steady ?? {};
    return { members, metrics: Object.fromEntries(Object.entries(means).filter(([name]) => names.includes(name))) };
  });
}

export interface SimulationOptions {
  readonly log?: (text: string) => void;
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
  const isLargest = nodes === request.members.at(-1);
  const preformed = [
    ...(isLargest ? preformedMeans(request, plan.seed, protocols, options) : []),
    ...(isLargest && hasRestart ? preformedPeaks(request, plan.seed, protocols, options) : []),
  ];
  const { seed, members, channels, workloads } = plan;
  return {
    seed,
    plan: { members, channels, workloads },
    properties: run.properties,
    metrics,
    metricBounds,
    crashes,
    preformed,
  };
}

/** Simulates the steady state for `--find rate`. */
export async function simulateTrial(
  request: CapacityRequest,
  members: number,
  isLong: boolean,
  protocols: ProtocolSet,
  { log, signal }: SimulationOptions,
): Promise<Trial> {
  await setImmediate();
  if (signal?.aborted) throw new InterruptedError();
  log?.(`${pointText({ ...request, members })}\n`);
  const timeMs = loadMs(request, members) * (isLong ? 2 : 1);
  const plan = simulatedPlan({ ...request, timeMs }, members, request.seeds[0] ?? '', protocols);
  const run = simulate(plan, protocols, { steady: [timeMs / 2, timeMs] });
  return { ...withExpectedFailures(withTraffic(run, run.phases), plan, request.expect), plan };
}

async function simulateSize(
  request: CapacityRequest,
  nodes: number,
  protocols: ProtocolSet,
  options: SimulationOptions,
): Promise<CapacityRun[]> {
  const log = (line: string): void => options.log?.(`${line}\n`);
  const { seeds } = request;
  const runs: CapacityRun[] = [];
  const isSlow = nodes > MAX_SIMULATED_SIZE;
  const started = performance.now();
  if (isSlow) log(`${nodes} members: simulating ${plural(seeds.length, 'run')}; each can take minutes`);
  const planOf = (run: number): Plan => simulatedPlan(request, nodes, seeds[run - 1] ?? '', protocols);
  await runExperiment({
    arms: [{ target: { cluster: 'sim', subject: protocolSubject(protocols) }, planOf }],
    runs: seeds.length,
    // These simulations never yield and store nothing, so Ctrl-C is left to end the process at once.
    signal: new AbortController().signal,
    log,
    executor: {
      async execute({ plan }) {
        // An abort from another thread arrives only through the event loop.
        await setImmediate();
        if (options.signal?.aborted) throw new InterruptedError();
        return { result: withExpectedFailures(simulateSeed(request, plan, protocols, options), plan, request.expect) };
      },
    },
    observer: {
      finished({ properties, ...measured }, _, run) {
        const verdict = combineVerdicts(properties);
        runs.push({ ...measured, properties, verdict });
        log(`${nodes} members, run ${run} of ${seeds.length}: ${verdict}`);
        for (const { name, channel, verdict, reason } of properties) {
          if (verdict === 'invalid' || verdict === 'unknown')
            log(`  ${verdict}: ${name} (${channel ?? 'all'}): ${reason}`);
        }
        const leftMs = ((performance.now() - started) / run) * (seeds.length - run);
        if (isSlow && run < seeds.length) log(`${nodes} members: about ${formatDuration(leftMs)} left`);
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
  const plan = simulatedPlan(request, request.members[0] ?? 0, seeds[0] ?? '', protocols);
  const sizes = new Set([...request.members, ...request.asked]);
  const expectations = [...sizes].flatMap((nodes) => expectationsOf(plan, nodes, request.loss));
  return aggregateCapacity(runs, expectations, options.wanted);
}

// Short runs of a cluster that starts formed. Without the bootstrap, they are cheap at sizes that are otherwise
// extrapolated.

/** One run takes about two seconds of CPU per 1,000 members. */
const MAX_PREFORMED_SIZE = 2000;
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
