/** How long the cluster took to recover, each time with the words that define it. */
import { DELIVERIES } from '../../domain/facts/delivery-outages.ts';
import { specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { RESPONSE_TIMEOUT_NS } from '../../domain/facts/streaks.ts';
import type { PlanWithoutOps } from '../../domain/model/plan.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { formatNumber, plural } from '../../util/format.ts';
import { latencyLabel, metricOf } from './latency.ts';
import type { FirstScreen, Highlight, LatencyRow, Value } from './model.ts';
import { longestParts } from './recovery-parts.ts';

const MEANINGS: Readonly<Record<string, string>> = {
  recovery_ms: 'from the start of a check until members agreed and served',
  convergence_ms: 'from the end of a fault or of the load until members agreed',
  merge_ms: 'from the end of a partition until the views were right',
  detection_ms: 'from a crash until another member marked it dead',
  return_ms: 'from a restart until another member listed it as alive',
  refutation_ms: 'to clear a false suspicion, once the member was reachable',
};

export const isRecovery = (row: LatencyRow): boolean => metricOf(row) in MEANINGS;

export function longestTime(row: LatencyRow): Highlight {
  const { max, count, never } = row;
  const meaning = MEANINGS[metricOf(row)] ?? `of ${plural(count, 'sample')}`;
  const open = never === 0 ? '' : `; ${formatNumber(never)} of ${formatNumber(count)} never completed`;
  return { title: latencyLabel(row), value: max.text, detail: meaning + open };
}

/**
 * Divides the main times of a run between the list of recovery times and a table. Of several protocols under faults,
 * only the recovery fits on a first screen.
 */
export function firstTimes(
  { faults, channels }: PlanWithoutOps,
  run: Measurements & Pick<RunVerdict, 'clients'>,
  latency: readonly LatencyRow[],
  outages: readonly Value[],
): Pick<FirstScreen, 'recovery' | 'latency'> {
  const primary = latency.filter(({ isPrimary }) => isPrimary);
  const rows = faults.length === 0 ? [] : primary.filter(isRecovery);
  const withParts = (row: LatencyRow): Highlight => {
    const time = longestTime(row);
    const parts = metricOf(row) === 'convergence_ms' ? longestParts(run, row.key.replace(/[^/]*$/, '')) : '';
    // A single part would repeat the time.
    return parts.includes(', ') ? { ...time, detail: `${time.detail}: ${parts}` } : time;
  };
  if (channels.length === 1 || rows.length === 0)
    return {
      recovery: [...rows.map(withParts), ...outages.map((outage) => outageTime(outage, run))],
      latency: primary.filter((row) => !rows.includes(row)),
    };
  // A protocol's convergence includes its recovery from partitions.
  const isIncluded = (row: LatencyRow): boolean =>
    rows.some((other) => other !== row && other.key === row.key.replace(/merge_ms$/, 'convergence_ms'));
  const ofData = outages.filter(({ name }) => name !== 'outage_ms');
  return {
    recovery: [
      ...rows.filter((row) => !isIncluded(row)).map(withParts),
      ...ofData.map((outage) => outageTime(outage, run)),
    ],
    latency: [],
  };
}

function outageTime({ name, text, high }: Value, { clients }: Pick<RunVerdict, 'clients'>): Highlight {
  const longest = clients?.asked.toSorted((a, b) => b.boundsMs[0] - a.boundsMs[0])[0];
  const isOfDelivery = name === 'outage_ms' && longest?.what === DELIVERIES;
  const what = isOfDelivery
    ? 'nobody received the broadcasts that a member accepted'
    : `requests failed or took over ${RESPONSE_TIMEOUT_NS / 1e6} ms`;
  const open = Number.isFinite(high) ? '' : '; its end was not observed';
  return {
    title: specOfName(name)?.title ?? name,
    value: text,
    detail: `in which ${what}${open}`,
  };
}
