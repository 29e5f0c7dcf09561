/** `capacity --slo`: the largest cluster in which the unfavourable end of every interval meets its SLO. */
import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import { lateSendingReason } from '../../domain/slo/late-sending.ts';
import type { Slo } from '../../domain/slo/slo-file.ts';
import { meetsThreshold } from '../../domain/slo/threshold.ts';
import { formatNumber } from '../../util/format.ts';
import type { Estimates } from './estimates.ts';
import { kindOfMetric } from './metric-kinds.ts';
import { type Basis, rowsOf } from './rows.ts';

interface SloAtSize {
  readonly status: 'met' | 'missed' | 'unknown';
  /** The interval with its basis, or why there is none. */
  readonly detail: string;
}

export interface SloLimit {
  readonly metric: string;
  readonly threshold: string;
  /** The largest size that meets this SLO. Null if none does, or it cannot be evaluated. */
  readonly largest: number | null;
  readonly isEvaluated: boolean;
  /** What stops it from being larger, or why it cannot be evaluated. */
  readonly reason: string;
}

export interface SloAnswer {
  /** The sizes that meet all SLOs that can be evaluated. Null if there are none. */
  readonly smallest: number | null;
  readonly largest: number | null;
  readonly basis: Basis | null;
  readonly limits: readonly SloLimit[];
  /** For the required size, or without one for the answer. It is `unknown`, at best, if any SLO cannot be evaluated. */
  readonly status: SloAtSize['status'];
}

/** The metric of an SLO, without its scope. */
export const figureOf = ({ name, scope }: Slo): string => (scope === undefined ? name : name.slice(scope.length + 1));

function whyNotEvaluated(slo: Slo, estimates: Estimates): string | undefined {
  if (kindOfMetric(figureOf(slo)) === undefined || slo.statistic === 'count' || slo.threshold.recoveries !== undefined)
    return 'capacity evaluates only bandwidth, CPU, memory, detection, dissemination and latency; use nemesis --slo';
  if (estimates.has(figureOf(slo), slo.scope ?? '')) return undefined;
  return estimates.has(figureOf(slo), '')
    ? 'capacity has no value for this scope; remove the scope'
    : 'no run measured it';
}

/** An estimate rests on the runs of all sizes, and a measured value on those of its own. */
function judge(slo: Slo, estimates: Estimates, members: number): SloAtSize {
  const judged = judgeValue(slo, estimates, members);
  if (judged.status !== 'met') return judged;
  const runs = estimates.capacity.runs.filter(
    ({ plan }) => !estimates.isRun(members) || plan.members.length === members,
  );
  const [detail] = runs.flatMap((run) => lateSendingReason(slo, run) ?? []);
  return detail === undefined ? judged : { status: 'unknown', detail };
}

function judgeValue(slo: Slo, estimates: Estimates, members: number): SloAtSize {
  const estimate = estimates.at(members, figureOf(slo), slo.scope);
  if (estimate === undefined) return { status: 'unknown', detail: 'no value' };
  if ('declined' in estimate && estimate.between === undefined)
    return { status: 'unknown', detail: `not extrapolated, because ${estimate.declined}` };
  const [low, high] = estimate.between ?? [0, Number.POSITIVE_INFINITY];
  const basis = 'basis' in estimate ? estimate.basis : 'extrapolated';
  const detail = `${formatReading(slo.name, { low, high })}, ${basis}`;
  const meets = [low, high].filter((end) => meetsThreshold(slo.threshold, end)).length;
  if (basis === 'extrapolated') return { status: meets === 2 ? 'met' : meets === 0 ? 'missed' : 'unknown', detail };
  const rows = estimates.isRun(members) ? estimates.rows : estimates.capacity.preformedRows;
  const { values = [] } = rowsOf({ rows }, figureOf(slo), slo.scope).find((row) => row.members === members) ?? {};
  const runs = estimates.capacity.sizes.find((size) => size.members === members)?.runs ?? 0;
  if (values.some((value) => !meetsThreshold(slo.threshold, value))) return { status: 'missed', detail };
  if (values.length < runs) return { status: 'unknown', detail: 'not measured in every run' };
  return { status: meets === 2 ? 'met' : 'unknown', detail };
}

/**
 * Returns the first unbroken stretch of sizes that meet all `slos`, and the size after it. A mean can fall with the
 * size, and rise again.
 */
function stretchOf(slos: readonly Slo[], estimates: Estimates) {
  const { largestRun, reach, capacity } = estimates;
  const beyond = Array.from({ length: Math.max(0, reach - largestRun) }, (_, index) => largestRun + index + 1);
  let [smallest, largest]: (number | undefined)[] = [];
  for (const members of [...capacity.sizes.map((size) => size.members), ...beyond]) {
    if (slos.every((slo) => judge(slo, estimates, members).status === 'met'))
      [smallest, largest] = [smallest ?? members, members];
    else if (largest !== undefined) return { smallest, largest, next: members };
  }
  return { smallest, largest, next: largest === undefined ? capacity.sizes[0]?.members : undefined };
}

function limitOf(slo: Slo, estimates: Estimates): SloLimit {
  const named = { metric: slo.name, threshold: slo.text };
  const why = whyNotEvaluated(slo, estimates);
  if (why !== undefined) return { ...named, largest: null, isEvaluated: false, reason: why };
  const { largest = null, next } = stretchOf([slo], estimates);
  const reason =
    next === undefined
      ? 'no larger size is estimated'
      : `at ${formatNumber(next)} members: ${judge(slo, estimates, next).detail}`;
  return { ...named, largest, isEvaluated: true, reason };
}

/** `required` is the size that the user needs, if any. */
export function largestCluster(slos: readonly Slo[], estimates: Estimates, required?: number): SloAnswer {
  const evaluated = slos.filter((slo) => whyNotEvaluated(slo, estimates) === undefined);
  const { smallest = null, largest = null } = evaluated.length === 0 ? {} : stretchOf(evaluated, estimates);
  const deciding = required ?? largest ?? estimates.capacity.sizes[0]?.members ?? 0;
  const statuses = evaluated.map((slo) => judge(slo, estimates, deciding).status);
  const isUnknown = statuses.includes('unknown') || evaluated.length < slos.length || evaluated.length === 0;
  return {
    smallest,
    largest,
    basis: largest === null ? null : estimates.isRun(largest) ? estimates.basisAt(largest) : 'extrapolated',
    limits: slos.map((slo) => limitOf(slo, estimates)),
    status: statuses.includes('missed') ? 'missed' : isUnknown ? 'unknown' : 'met',
  };
}
