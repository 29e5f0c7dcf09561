/**
 * Evaluates SLOs against the metrics of a run.
 *
 * An SLO is met if both bounds of its value meet the threshold, missed if both miss it, and otherwise unknown. It is
 * not due only for a stated reason: the plan lacks its scope or its operations, so that one file fits every plan, or
 * its event did not occur. An SLO that was due and has no value is unknown. So is a miss that stalls of the host can
 * explain, and a latency that meets its threshold only because requests were sent late.
 */

import { INJECTOR_LIMIT_HINT } from '../../nemesis/contract/injector.ts';
import { LATENCY_METRICS } from '../facts/metrics/declarations/load.ts';
import { formatReading } from '../facts/metrics/format-metric.ts';
import type { Plan } from '../model/plan.ts';
import { missingEvidence } from '../model/results/evidence.ts';
import { describeLag } from '../model/results/lag.ts';
import { type Measurements, notDueReason, type Reading, readMetric } from '../model/results/measurements.ts';
import { isConvergenceTime, readRepairReason } from '../model/results/recoveries.ts';
import type { SkippedSlo, SloEvaluation, SloInput, SloResult } from '../model/verdict.ts';
import { lateSendingReason } from './late-sending.ts';
import { unplanned } from './planned.ts';
import { judgeRecoveries } from './recoveries/judge.ts';
import { scopeLabel } from './scope.ts';
import { type Slo, UNKNOWN_RUNS } from './slo-file.ts';
import { meetsThreshold } from './threshold.ts';

/** The metrics whose lower bound already allows for stalls. */
const ALLOWS_FOR_STALLS = /(^|_)outage_|^impaired_/;

/**
 * Determines from the plan which SLOs can be due, and returns a function that evaluates them against a run. It does not
 * retain the plan.
 */
export function prepareSlos(slos: readonly Slo[], plan: Plan, isInSeries = false): (run: SloInput) => SloEvaluation {
  const prepared = slos
    .filter(({ spec }) => spec !== UNKNOWN_RUNS)
    .map((slo) => ({
      slo,
      whyUnplanned: unplanned(slo, plan, true)?.reason,
      scope: slo.scope === undefined ? undefined : scopeLabel(slo.scope, plan),
    }));
  return (run) => {
    const results: SloResult[] = [];
    const slosLeftOut: SkippedSlo[] = [];
    let isStalled = false;
    for (const { slo, whyUnplanned, scope } of prepared) {
      const reason =
        slo.unsupported === undefined
          ? (whyUnplanned ?? notDueReason(run, slo.name) ?? whyNoRecovery(slo, run))
          : undefined;
      if (reason === undefined) results.push({ ...judgeSlo(slo, run), ...(scope !== undefined && { scope }) });
      else slosLeftOut.push({ metric: slo.name, threshold: slo.text, reason, ...(isInSeries && { isDeferred: true }) });
      isStalled ||= reason === undefined && doubtAbout(slo, run)?.cause === 'stall';
    }
    return { slos: isInSeries ? results.map(deferred) : results, slosLeftOut, ...(isStalled && { isStalled }) };
  };
}

/** One cluster can rarely show a fraction of recoveries. */
const deferred = (result: SloResult): SloResult =>
  result.status === 'unknown' && result.recoveries !== undefined ? { ...result, isDeferred: true } : result;

const whyNoRecovery = ({ threshold }: Slo, { recoveries }: SloInput): string | undefined =>
  threshold.recoveries !== undefined && recoveries === undefined ? 'no fault ended' : undefined;

/** Judges an SLO that is due. */
export function judgeSlo(slo: Slo, run: SloInput): SloResult {
  if (slo.threshold.recoveries !== undefined) return judgeRecoveries(slo, [run]);
  const named = { metric: slo.name, threshold: slo.text };
  const reading = readMetric(run, slo.name);
  if (reading === undefined) {
    return { ...named, measured: null, status: 'unknown', reason: unmeasuredReason(slo, run) };
  }
  const { value, low, high, count, never = 0 } = reading;
  const reason = doubtAbout(slo, run)?.reason;
  const isMet = meetsThreshold(slo.threshold, low);
  return {
    ...named,
    measured: value,
    status: reason !== undefined ? 'unknown' : isMet ? 'met' : 'missed',
    ...(reason !== undefined && { reason }),
    ...(low !== high && { bounds: [low, Number.isFinite(high) ? high : null] as const }),
    ...(count !== undefined && { count }),
    ...(never > 0 && { never }),
  };
}

interface Doubt {
  /** `resolution`: the threshold lies between the bounds of the value. `lag`: requests were sent late. */
  readonly cause: 'multicast' | 'backlog' | 'stall' | 'resolution' | 'lag';
  readonly reason: string;
}

/** Returns why an SLO is unknown although its metric was measured. */
export function doubtAbout(slo: Slo, run: SloInput): Doubt | undefined {
  const reading = readMetric(run, slo.name);
  if (reading === undefined) return undefined;
  const doubt = (cause: Doubt['cause'], reason?: string) => (reason === undefined ? undefined : { cause, reason });
  const late = lateSendingReason(slo, run);
  return (
    doubt('multicast', multicastReason(slo, run, reading)) ??
    doubt('backlog', backlogReason(slo, run, reading)) ??
    doubt('stall', stallReason(slo, run, reading)) ??
    doubt('resolution', undecidedReason(slo, run.recoveries, reading)) ??
    (late && run.stall && run.fromPlan?.lag.by === 'host'
      ? doubt('stall', `${run.stall}, so ${late}`)
      : doubt('lag', late))
  );
}

/** Operations and convergence depend on what the network dropped. */
function multicastReason({ spec, threshold }: Slo, { multicastCause }: SloInput, { low }: Reading) {
  const isAffected = isConvergenceTime(spec.name) || spec.operations !== undefined;
  return isAffected && !meetsThreshold(threshold, low) ? multicastCause : undefined;
}

/** Latency that keeps growing meets no threshold, and a miss is not the service's unless the limit is. */
function backlogReason({ spec, statistic, threshold }: Slo, { backlog, fromPlan }: SloInput, { low }: Reading) {
  if (backlog === undefined || statistic === 'count') return undefined;
  const lag = fromPlan?.lag.by === 'adapter' ? describeLag(fromPlan.lag) : undefined;
  const blocked = lag && `${lag.cause}, and the backlog grows; ${lag.advice}`;
  if (meetsThreshold(threshold, low)) {
    const isGrowing = LATENCY_METRICS.includes(spec.name) && !backlog.isCapped;
    return isGrowing
      ? (blocked ?? 'the backlog grows, so latency depends on the length of the run; lower the rate')
      : undefined;
  }
  const isAffected = isConvergenceTime(spec.name) || (spec.operations !== undefined && spec.name !== 'send_delay_ms');
  if (backlog.limit === 'service' || !isAffected) return undefined;
  return (
    blocked ??
    `${backlog.limit === 'host' ? 'this machine' : 'hearsay'} could not keep up with the load; lower the rate`
  );
}

/** Names the stall, if the SLO is not met as measured, but could have been without it. */
function stallReason(
  slo: Slo,
  { stall, withoutStalls, injectorLimit, recoveries }: SloInput,
  reading: Reading,
): string | undefined {
  const { name, threshold, spec } = slo;
  const without = withoutStalls?.[name] ?? (ALLOWS_FOR_STALLS.test(spec.name) ? reading.low : undefined);
  const isMet = meetsThreshold(threshold, reading.low) && meetsThreshold(threshold, reading.high);
  if (stall === undefined || without === undefined || isMet || !meetsThreshold(threshold, without)) return undefined;
  // The bounds may enclose the threshold in a run without stalls too.
  const undecided = undecidedReason(slo, recoveries, reading);
  const first = injectorLimit === undefined ? 'repeat the run' : INJECTOR_LIMIT_HINT;
  const advice = undecided === undefined ? first : `${first}; if that does not help, ${undecided}`;
  return `${stall}, so it could be ${formatReading(name, { low: without, high: without })}; ${advice}`;
}

/** Returns what to do if the threshold lies between the bounds. Otherwise undefined. */
function undecidedReason(
  { threshold, spec }: Slo,
  recoveries: SloInput['recoveries'],
  { low, high }: Reading,
): string | undefined {
  if (meetsThreshold(threshold, low) === meetsThreshold(threshold, high)) return undefined;
  if (Number.isFinite(high))
    return 'the threshold is within the resolution of the measurement; move it outside the bounds';
  // A longer run does not raise the timeout of an operation.
  const advice =
    spec.name === 'operation_ms' ? 'set a threshold below the timeout' : 'run longer, or lower the threshold';
  return readRepairReason(spec.name, recoveries) ?? `it had not completed when the observation ended; ${advice}`;
}

function unmeasuredReason({ scope, spec, unsupported }: Slo, { metrics }: Measurements): string {
  if (unsupported !== undefined) return unsupported;
  const missing = missingEvidence('sloMet', { measured: undefined });
  if (scope !== undefined && Object.hasOwn(metrics, spec.name))
    return `${missing} for ${scope}; choose a scope that --json lists, or remove this SLO`;
  return spec.resource !== undefined
    ? `${missing}: the history has no samples of it; use a real cluster that can measure it, or remove this SLO`
    : `${missing}, although it was due; run longer, or remove this SLO if the subject cannot report it`;
}
