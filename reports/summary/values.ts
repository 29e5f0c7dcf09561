/** Reads the values that a summary shows. */

import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import { groupInScope } from '../../domain/model/plans/groups.ts';
import { type Measurements, readMetric, type Statistic } from '../../domain/model/results/measurements.ts';
import type { Value } from './model.ts';

/** With fewer samples, a percentile is just their maximum; a median needs two. */
const MIN_SAMPLES: Partial<Record<Statistic, number>> = { p50: 2, p90: 10, p95: 20, p99: 100, p999: 1000 };

export function isTooFewFor(statistic: Statistic | undefined, count: number): boolean {
  return statistic !== undefined && count < (MIN_SAMPLES[statistic] ?? 0);
}

export function readValue(measurements: Measurements, name: string): Value | undefined {
  const reading = readMetric(measurements, name);
  return reading && { ...reading, name, text: formatReading(name, reading) };
}

/** Returns a statistic of a distribution, or undefined if the sample is too small for it. */
export function readStatistic(measurements: Measurements, key: string, statistic: Statistic): Value | undefined {
  const value = readValue(measurements, `${key}.${statistic}`);
  return isTooFewFor(statistic, value?.count ?? 0) ? undefined : value;
}

/** Returns the groups of members that have metrics of their own. */
export const groupsIn = ({ metrics }: Measurements): string[] => [
  ...new Set(Object.keys(metrics).flatMap((name) => groupInScope(name) ?? [])),
];
