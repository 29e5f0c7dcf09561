/** A run's metrics as a summary stores them, and the values of one metric over several runs. */

import { median } from '../../util/statistics.ts';
import { metricSpec } from '../facts/metrics/catalogue.ts';
import { NEVER_SHARE } from '../facts/metrics/declaration.ts';
import { Distribution } from '../facts/metrics/distribution.ts';
import {
  type Bounds,
  type Measurements,
  type Metric,
  type Reading,
  readMetric,
} from '../model/results/measurements.ts';
import type { RunValues } from './summary-schema.ts';

export type { RunValues } from './summary-schema.ts';

const STATISTICS = ['p50', 'p90', 'p95', 'p99', 'max', 'mean'] as const;

/** Like `readMetric`, and also reads the share of a distribution's samples that never completed. */
export function readCompared(run: Measurements, name: string): Reading | undefined {
  if (!name.endsWith(`.${NEVER_SHARE}`)) return readMetric(run, name);
  const { count = 0, never = 0 } = readMetric(run, name.replace(NEVER_SHARE, 'count')) ?? {};
  return count === 0 ? undefined : { value: never / count, low: never / count, high: never / count };
}

/** Extracts the metrics that have no scope. */
export function runValuesOf(run: Measurements): RunValues {
  const figures: Record<string, number> = {};
  const bounds: Record<string, Bounds> = {};
  const completed: Record<string, number> = {};
  for (const [key, metric] of Object.entries(run.metrics)) {
    if (key.includes('/')) continue;
    if (typeof metric === 'object' && metric.never) Object.assign(completed, completedPercentiles(key, metric));
    const hasNeverShare = metricSpec(key)?.compared?.some(({ statistic }) => statistic === NEVER_SHARE);
    const statistics = hasNeverShare ? [...STATISTICS, NEVER_SHARE] : STATISTICS;
    for (const name of typeof metric === 'number' ? [key] : statistics.map((statistic) => `${key}.${statistic}`)) {
      const reading = readCompared(run, name);
      if (reading === undefined) continue;
      const { value, low, high } = reading;
      figures[name] = value;
      if (low !== high) bounds[name] = [low, Number.isFinite(high) ? high : null];
    }
  }
  const notDue = Object.entries(run.notDue ?? {}).filter(([key]) => !key.includes('/') && !(key in run.metrics));
  return {
    figures,
    ...(Object.keys(bounds).length > 0 && { bounds }),
    ...(Object.keys(completed).length > 0 && { completed }),
    ...(notDue.length > 0 && { notDue: Object.fromEntries(notDue) }),
    ...(run.fromPlan && { fromPlan: { ...runValuesOf(run.fromPlan), lag: run.fromPlan.lag } }),
    ...(run.recoveries && { recoveries: run.recoveries }),
    ...(run.countsSharedOnce && { countsSharedOnce: true }),
  };
}

function completedPercentiles(key: string, metric: Metric): Record<string, number> {
  const entries = STATISTICS.flatMap((statistic) => {
    const value = statistic === 'mean' ? undefined : Distribution.of(metric)?.readCompleted(statistic);
    return value === undefined ? [] : [[`${key}.${statistic}`, value]];
  });
  return Object.fromEntries(entries);
}

/** Returns the run with one percentile taken over only its completed samples. It has no value if none completed. */
export function completedOnly(run: RunValues, name: string): RunValues {
  const reading = readValue(run, name);
  const value = run.completed?.[name] ?? (Number.isFinite(reading?.high) ? reading?.value : undefined);
  return { figures: value === undefined ? {} : { [name]: value }, notDue: run.notDue };
}

/** Like `readMetric`, for a summarized run. */
export function readValue({ figures, bounds }: RunValues, name: string): Reading | undefined {
  const value = figures[name];
  if (value === undefined) return undefined;
  const [low, high] = bounds?.[name] ?? [value, value];
  return { value, low, high: high ?? Number.POSITIVE_INFINITY };
}

/** Returns the value by which a reading ranks among others. An event that never completed ranks last. */
export const rankOf = ({ value, high }: Reading): number => (Number.isFinite(high) ? value : Number.POSITIVE_INFINITY);

type Range = Pick<Reading, 'low' | 'high'>;

/** One metric over several runs. */
export interface RunSample {
  /** The rank of each run that has a value. */
  readonly values: readonly number[];
  /** Bounds of the median, the lowest and the highest of these runs. NaN if there are none. */
  readonly median: Range;
  readonly min: Range;
  readonly max: Range;
  /** Runs in which the value has no upper bound, because the event never completed. */
  readonly never: number;
  /** Runs that are left out because the event did not occur, and the reason of the first. */
  readonly notDue: number;
  readonly notDueReason: string | undefined;
  /** Runs that have neither a value nor such a reason. */
  readonly unmeasured: number;
}

export function sampleOf(runs: readonly RunValues[], name: string): RunSample {
  const [key = name] = name.split('.');
  const readings = runs.flatMap((run) => readValue(run, name) ?? []);
  const reasons = runs.flatMap((run) => (name in run.figures ? [] : (run.notDue?.[key] ?? [])));
  const rangeBy = (statistic: (values: number[]) => number): Range => {
    const at = (bound: keyof Range) =>
      readings.length === 0 ? Number.NaN : statistic(readings.map((each) => each[bound]));
    return { low: at('low'), high: at('high') };
  };
  return {
    values: readings.map(rankOf),
    median: rangeBy(median),
    min: rangeBy((values) => Math.min(...values)),
    max: rangeBy((values) => Math.max(...values)),
    never: readings.filter(({ high }) => !Number.isFinite(high)).length,
    notDue: reasons.length,
    notDueReason: reasons[0],
    unmeasured: runs.length - readings.length - reasons.length,
  };
}
