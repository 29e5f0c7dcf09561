/** `capacity --find rate`: the highest rate that meets the SLOs without a growing backlog. */

import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { type Reading, readMetric } from '../../domain/model/results/measurements.ts';
import type { PropertyResult, SloEvaluation } from '../../domain/model/verdict.ts';
import { doubtAbout, prepareSlos } from '../../domain/slo/evaluate.ts';
import type { Slo } from '../../domain/slo/slo-file.ts';
import { percent } from '../../util/format.ts';
import { type Load, loadOf, type Point, roundTo } from './load.ts';
import { HOST_LIMIT, type LoadEvidence, loadLimitOf, MIN_CARRIED, outsideLimit } from './load-limit.ts';
import type { LoadLimit } from './rows.ts';
import type { RunSpec } from './run-spec.ts';
import { sharedCoresReason } from './shared-cores.ts';

const FIRST_RATE = 20;
const [MIN_RATE, MAX_RATE] = [0.5, 20_000];
const GROWTH = 3;
export const USUAL_SEARCH_RUNS = 9;
/** The search ends when a rate that passed and one that failed are this close. A lower bound needs less precision. */
const PRECISION = { limit: 1.05, bound: 1.4 } as const;
/** Just above the limit, a backlog grows too slowly to show in a short run. So the answer stays below it. */
const MARGIN = 0.95;
/** The utilization of an uplink that the answer aims for, the lowest that is near enough to aim from, and one that shows the limit. */
const UPLINK = { aim: 0.935, min: 0.92, over: 1.05 } as const;

/** A run without a crash. */
export interface Trial extends LoadEvidence {
  readonly plan: Plan;
  readonly properties?: readonly PropertyResult[] | undefined;
}

export interface RateLimit extends Omit<LoadLimit, 'by'> {
  /** `unknown`: the run gave no evidence either way. */
  readonly by: LoadLimit['by'] | 'slo' | 'unknown';
}

type TrialSpec = RunSpec & { readonly ratePerSecond: number };

interface Tried {
  readonly ratePerSecond: number;
  /** Undefined if the rate passed. */
  readonly limit: RateLimit | undefined;
  /** That of the fullest uplink. */
  readonly utilization?: number | undefined;
}

export interface RateAnswer extends Omit<Point, 'ratePerSecond'> {
  /** Null if no rate passed. */
  readonly highestRatePerSecond: number | null;
  /** What gave way was not the service, so it may carry more. */
  readonly isLowerBound: boolean;
  /** The lowest rate that failed. */
  readonly limit: RateLimit & { readonly ratePerSecond: number };
  /** The SLOs that a run without faults cannot test. */
  readonly notDue: readonly string[];
  /** SLOs were given, and none was due. */
  readonly isUntested: boolean;
  readonly trials: readonly Tried[];
}

/** Most of such a time may be the wait for the next poll. */
export const isCoarse = (reading: Reading | undefined): boolean =>
  reading !== undefined && Number.isFinite(reading.high) && reading.low < reading.high / 2;

const isOwn = ({ by }: RateLimit): boolean => by === 'slo' || by === 'service' || by === 'uplink';

/** Returns the first property, workload or SLO that a run did not pass. */
function missOf(trial: Trial, { slos }: SloEvaluation, given: readonly Slo[]): RateLimit | undefined {
  const { properties = [], plan } = trial;
  const blame = (limit: RateLimit): RateLimit => outsideLimit(trial) ?? limit;
  const violated = properties.find(({ verdict }) => verdict === 'invalid');
  if (violated !== undefined) return { by: 'service', reason: `${violated.name} was violated: ${violated.reason}` };
  for (const { name, ratePerSecond } of plan.workloads) {
    const share = readMetric(trial, `${name}/carried_share`)?.value ?? 1;
    const reason = `the service carried only ${percent(share)} of the workload ${name}`;
    if (share < MIN_CARRIED && name !== 'membership')
      return blame({ by: 'service', reason, carriedPerSecond: share * ratePerSecond });
  }
  const unmet = slos.find(({ status }) => status === 'missed') ?? slos.find(({ status }) => status !== 'met');
  if (unmet !== undefined) {
    const { metric, threshold, reason, status } = unmet;
    const reading = readMetric(trial, metric);
    if (reading === undefined) return { by: 'unknown', reason: `${metric} is unknown: ${reason}` };
    const slo = given.find(({ name, text }) => name === metric && text === threshold);
    const cause = slo && doubtAbout(slo, trial)?.cause;
    if (cause === 'stall') return blame(HOST_LIMIT);
    const waiting = sharedCoresReason(trial, metric);
    if (waiting !== undefined) return blame({ by: 'host', reason: waiting });
    const found = `${metric} was ${formatReading(metric, reading)}`;
    if (status === 'missed') return blame({ by: 'slo', reason: `${found}, and its SLO is ${threshold}` });
    if (cause === 'lag') return blame({ by: 'hearsay', reason: `${found}, but ${reason}` });
    return blame({ by: 'unknown', reason: `${found}, which does not decide its SLO of ${threshold}` });
  }
  const open = properties.find(({ verdict }) => verdict === 'unknown');
  return open && blame({ by: 'unknown', reason: `${open.name} is unknown: ${open.reason}` });
}

/** The limit is not extrapolated, so the search is at the largest size that runs. */
export const searchedSpec = (request: Load & Readonly<Record<'members' | 'asked', readonly number[]>>): RunSpec => ({
  ...loadOf(request),
  members: Math.min(Math.max(...request.members), request.asked.at(-1) ?? Infinity),
  kind: 'steady',
});

/** `run` resolves to why it gave no result, if so. */
export async function findRate(
  searched: RunSpec,
  slos: readonly Slo[],
  run: (spec: TrialSpec) => Promise<Trial | string>,
  maxRate = MAX_RATE,
): Promise<RateAnswer> {
  const { members, messageBytes, preloadKeys, ratePerSecond: first = FIRST_RATE } = searched;
  // The steady state is what `load/` selects in other runs.
  const steady = slos.map((slo) =>
    slo.scope === 'load' ? { ...slo, name: slo.name.slice('load/'.length), scope: undefined } : slo,
  );
  const trials: Tried[] = [];
  let notDue: string[] = [];
  let failed: RateAnswer['limit'] | undefined;
  let hasResults = true;
  const passes = async (spec: TrialSpec): Promise<boolean> => {
    const { ratePerSecond, isRepeat } = spec;
    const trial = await run(spec);
    let limit: RateLimit | undefined = { by: 'unknown', reason: String(trial) };
    if (typeof trial === 'string') hasResults = false;
    else {
      const evaluation = prepareSlos(steady, trial.plan)(trial);
      notDue = evaluation.slosLeftOut.map(({ metric }) => metric);
      const miss = missOf(trial, evaluation, steady);
      limit = loadLimitOf(trial) ?? miss;
      // Bursts of random senders can fill an uplink that carries the rate in the long run.
      if (limit?.by === 'uplink' && miss === undefined && !spec.isInTurns) return passes({ ...spec, isInTurns: true });
      // A lower rate does not make polling more exact.
      const isTooCoarse = evaluation.slos.some(
        ({ status, metric }) => status !== 'met' && isCoarse(readMetric(trial, metric)),
      );
      if (limit?.by === 'unknown' && isTooCoarse && trials.length === 0) hasResults = false;
    }
    // Other work can stall the host at any rate, so the host is the limit only once it has failed twice in a row.
    if (limit?.by === 'host' && failed?.by !== 'host' && !isRepeat) return passes({ ...spec, isRepeat: true });
    trials.push({
      ratePerSecond,
      limit,
      utilization: typeof trial === 'string' ? undefined : trial.uplink?.utilization,
    });
    failed = limit === undefined ? failed : { ...limit, ratePerSecond };
    return limit === undefined;
  };
  let low = 0;
  for (let rate: number | undefined = first; rate !== undefined && hasResults; rate = nextRate(trials, failed, maxRate))
    if (await passes({ ...searched, ratePerSecond: rate })) low = rate;
  let highest = low;
  if (low > 0 && failed !== undefined) {
    // Throughput may collapse under overload, so what was carried then lowers the answer only so far.
    highest = roundTo(3, MARGIN * Math.min(low, Math.max(failed.carriedPerSecond ?? low, 0.9 * low)));
    if (isAtUplinkLimit(trials, failed))
      highest = roundTo(3, Math.min(rateAtUtilization(trials, UPLINK.aim), (low + failed.ratePerSecond) / 2));
    const isConfirmed = () => passes({ ...searched, ratePerSecond: highest, kind: 'confirmation' });
    for (let step = MARGIN; highest >= MIN_RATE && hasResults && !(await isConfirmed()); step *= step)
      highest = roundTo(3, step * highest);
  }
  const limit = failed ?? { by: 'hearsay', reason: 'the search ends', ratePerSecond: low };
  const highestRatePerSecond = highest >= MIN_RATE ? highest : null;
  const isUntested = slos.length > 0 && notDue.length === slos.length;
  return {
    members,
    messageBytes,
    preloadKeys,
    highestRatePerSecond,
    isUntested,
    isLowerBound: !isOwn(limit),
    limit,
    notDue,
    trials,
  };
}

/** Returns the rate at which the fullest uplink would have this utilization, from the rates that passed. */
function rateAtUtilization(trials: readonly Tried[], wanted: number): number {
  const passed = trials.filter(({ limit }) => limit === undefined);
  const { ratePerSecond = 0, utilization = 0 } = passed.at(-1) ?? {};
  // Between close rates, the slope would be mostly noise.
  const before = passed.findLast((each) => 1.2 * each.ratePerSecond < ratePerSecond);
  const slope = (utilization - (before?.utilization ?? 0)) / (ratePerSecond - (before?.ratePerSecond ?? 0));
  return slope > 0 ? ratePerSecond + (wanted - utilization) / slope : Infinity;
}

function isAtUplinkLimit(trials: readonly Tried[], failed: RateLimit | undefined): boolean {
  const { utilization = 0 } = trials.findLast(({ limit }) => limit === undefined) ?? {};
  return failed?.by === 'uplink' && utilization >= UPLINK.min;
}

function nextRate(
  trials: readonly Tried[],
  failed: RateAnswer['limit'] | undefined,
  maxRate: number,
): number | undefined {
  const { ratePerSecond: low = 0, utilization = 0 } = trials.findLast(({ limit }) => limit === undefined) ?? {};
  const aimed = rateAtUtilization(trials, utilization < UPLINK.min ? UPLINK.aim : UPLINK.over);
  if (failed === undefined)
    return low < maxRate ? Math.min(maxRate, roundTo(3, Math.min(aimed, GROWTH * low))) : undefined;
  if (isAtUplinkLimit(trials, failed)) return undefined;
  const high = failed.ratePerSecond;
  if (high <= low * PRECISION[isOwn(failed) ? 'limit' : 'bound']) return undefined;
  if (failed.by === 'uplink' && aimed < high / 1.02) return roundTo(3, aimed);
  // What a saturated service carried is near its limit, so the rates on either side of that come first.
  const guesses = [failed.by === 'uplink' ? UPLINK.aim : 0.98, 1.025, 1.075].map(
    (factor) => factor * (failed.carriedPerSecond ?? 0),
  );
  const guess = guesses.find((rate) => rate > Math.max(MIN_RATE, 1.02 * low) && rate < high / 1.1);
  const next = roundTo(3, guess ?? (low === 0 ? high / GROWTH : Math.sqrt(low * high)));
  return next < MIN_RATE ? undefined : next;
}
