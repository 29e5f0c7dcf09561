/**
 * One column over the runs of a cell: the median of a time or a bandwidth, or the mean of a count, with its 95%
 * confidence interval.
 */
import { type Interval, medianInterval } from '../../../domain/slo/rank-tests.ts';
import { type RunValues, rankOf } from '../../../domain/slo/run-values.ts';
import { studentT } from '../../../domain/slo/student-t.ts';
import { countedRuns, type SummarizedRun } from '../../../domain/slo/summary.ts';
import { formatNumber, plural } from '../../../util/format.ts';
import { median, sumOf } from '../../../util/statistics.ts';
import { type MeasureName, measureOf, readMeasure } from './measures.ts';
import { FIGURES } from './run-figures.ts';

/** Fewer runs give no 95% interval of a median, so their range is shown instead. */
export const MIN_RUNS_FOR_INTERVAL = 6;

/** An event that never completed is Infinity in `values`, `value` and `interval`. */
export interface Estimate {
  readonly name: MeasureName;
  /** The runs that have a value, and these values. */
  readonly runs: readonly RunValues[];
  readonly values: readonly number[];
  readonly value: number;
  readonly interval: Interval;
  /** What an infinite value is known to exceed. */
  readonly atLeast: number;
}

const isCount = (name: MeasureName): boolean => measureOf(name).unit === '';

/** Returns undefined if fewer than half of the runs have a value, for example when a system has no keys to write. */
export function estimateOf(name: MeasureName, all: readonly SummarizedRun[]): Estimate | undefined {
  const counted = countedRuns(all);
  const runs = counted.filter((run) => readMeasure(name, run) !== undefined);
  if (runs.length === 0 || 2 * runs.length < counted.length) return undefined;
  const readings = runs.flatMap((run) => readMeasure(name, run) ?? []);
  const values = readings.map(rankOf);
  const atLeast = Math.min(...readings.filter(({ high }) => !Number.isFinite(high)).map(({ low }) => low));
  const value = isCount(name) ? sumOf(values) / values.length : median(values);
  const interval = isCount(name) ? countInterval(values) : medianInterval(values);
  return { name, runs, values, value, atLeast, interval: interval ?? [Math.min(...values), Math.max(...values)] };
}

/** A Poisson count of 0 has a mean below this with 97.5% confidence. */
const UNSEEN_EVENTS = 3.7;

/**
 * Returns Student's interval of the mean, because mistakes come in bursts and vary more than Poisson counts. It is
 * widened to allow for events too rare to have shown in these runs, so that equal counts never look certain.
 */
export function countInterval(counts: readonly number[]): Interval | undefined {
  const n = counts.length;
  if (n < MIN_RUNS_FOR_INTERVAL) return undefined;
  const mean = sumOf(counts) / n;
  const variance = sumOf(counts.map((count) => (count - mean) ** 2)) / (n - 1);
  const margin = studentT(n - 1) * Math.sqrt(variance / n) + UNSEEN_EVENTS / n;
  return [Math.max(0, mean - margin), mean + margin];
}

/** Formats a value without its unit: `5.6`, or `> 50`. */
export function valueText(value: number, { name, atLeast }: Estimate): string {
  if (!Number.isFinite(value)) return `> ${formatNumber(Math.floor(atLeast))}`;
  return formatNumber(isCount(name) ? Math.round(10 * value) / 10 : value);
}

/**
 * Formats as `5.6 s (5.2 to 6.1)`, or `3 of 900, in 2 runs`. Runs that never completed are counted unless the value
 * shows them.
 */
export function formatEstimate(estimate: Estimate): string {
  const { name, values, value, interval } = estimate;
  const { unit, outOf } = measureOf(name);
  if (outOf !== undefined) return formatShare(estimate, outOf);
  const [middle, low, high] = [value, ...interval].map((each) => valueText(each, estimate));
  const never = values.filter((each) => !Number.isFinite(each)).length;
  const censored = never === 0 || never === values.length ? '' : `, ${never} never`;
  return `${middle}${unit && ` ${unit}`}${low === high ? '' : ` (${low} to ${high})`}${censored}`;
}

function formatShare({ name, runs, values }: Estimate, outOf: string): string {
  const figuresOf = (key: string): number[] => runs.map(({ figures }) => figures[key] ?? 0);
  const share = `${formatNumber(sumOf(values))} of ${formatNumber(sumOf(figuresOf(outOf)))}`;
  if (name === 'recovered') return `${share}, by ${formatNumber(Math.max(...figuresOf(FIGURES.lastAliveMs)) / 1000)} s`;
  const affected = values.filter((count) => count > 0).length;
  return affected === 0 ? share : `${share}, in ${plural(affected, 'run')}`;
}
