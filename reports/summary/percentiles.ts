/** The points of a percentile plot. */
import { Distribution } from '../../domain/facts/metrics/distribution.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import { readStatistic } from './values.ts';

export interface PercentilePoint {
  /** From 0 to below 1. */
  readonly quantile: number;
  /** The upper bound of the value, or its lower bound if it is censored. */
  readonly ms: number;
  /** The quantile lies among the samples that never completed. */
  readonly isCensored: boolean;
}

/** Ranks are sampled this many times evenly, and as many times on a logarithmic scale towards the tail. */
const STEPS = 24;

const pointOf = (quantile: number, { low, high }: { low: number; high: number }): PercentilePoint =>
  Number.isFinite(high) ? { quantile, ms: high, isCensored: false } : { quantile, ms: low, isCensored: true };

/** Follows the samples, which only the process that measured the metric has. Otherwise as `storedPercentiles`. */
export function sampledPercentiles(measurements: Measurements, key: string): PercentilePoint[] {
  const metric = measurements.metrics[key];
  const distribution = typeof metric === 'object' ? Distribution.of(metric) : undefined;
  if (distribution === undefined) return storedPercentiles(measurements, key);
  const { count, never } = distribution;
  const ranks = new Set([count - never, count - never + 1]);
  for (let step = 0; step <= STEPS; step++)
    ranks.add(Math.ceil((count * step) / STEPS) || 1).add(count + 1 - Math.round(count ** (step / STEPS)));
  return [...ranks]
    .filter((rank) => rank >= 1 && rank <= count)
    .sort((a, b) => a - b)
    .map((rank) => pointOf((rank - 0.5) / count, distribution.atRank(rank)));
}

const QUANTILES = [
  ['min', 0],
  ['p50', 0.5],
  ['p90', 0.9],
  ['p95', 0.95],
  ['p99', 0.99],
  ['p999', 0.999],
  ['max', 1],
] as const;

/** Has one point for each stored statistic that the sample is large enough for. */
export function storedPercentiles(measurements: Measurements, key: string): PercentilePoint[] {
  return QUANTILES.flatMap(([statistic, quantile]) => {
    const value = readStatistic(measurements, key, statistic);
    if (value === undefined) return [];
    const half = 0.5 / (value.count ?? 1);
    return [pointOf(Math.max(half, Math.min(1 - half, quantile)), value)];
  });
}
