/** A run's metrics as they are stored, and the one way to read a value from them. */

import type { Lag } from './lag.ts';
import type { Recovery } from './recoveries.ts';

/** Statistics of a distribution, as written after the dot in `convergence_ms.p99`. */
export const STATISTICS = ['count', 'mean', 'min', 'p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;
export type Statistic = (typeof STATISTICS)[number];

/**
 * The statistics of a distribution. Samples that never completed rank last. A statistic that reaches them has no finite
 * value, so it holds its lower bound here and has an entry in `metricBounds`.
 */
export interface Metric extends Readonly<Record<Statistic, number>> {
  readonly unit: string;
  /** How many of `count` never completed. Undefined if none. */
  readonly never?: number | undefined;
}

/**
 * By key. A scope comes first, with a slash: `delivery_ms`, `register/operation_ms`, `during:partition/delivery_ms`.
 */
export type Metrics = { readonly [key: string]: Metric | number };

/**
 * The range in which a true value lies. `high` is null if there is no upper bound, because the event never completed.
 */
export type Bounds = readonly [low: number, high: number | null];

/** A count of failures, and the number of items among which they were counted: 3 of 80 keys were lost. */
export type Amount = readonly [count: number, of: number];
export type Amounts = { readonly [metric: string]: Amount };

export interface Measurements {
  readonly metrics: Metrics;
  /** The metrics that count failures, each with its denominator. */
  readonly amounts?: Amounts | undefined;
  /** The values that are not exact, by key and statistic: `write_outage_ms`, `rumor/delivery_ms.p99`. */
  readonly metricBounds?: { readonly [name: string]: Bounds } | undefined;
  /** What the values that stalls of the host may have changed could have been without them, by key and statistic. */
  readonly withoutStalls?: { readonly [name: string]: number } | undefined;
  /** The latencies as counted from the planned sending. Undefined if every request was sent on time. */
  readonly fromPlan?: (Pick<Measurements, 'metrics' | 'metricBounds'> & { readonly lag: Lag }) | undefined;
  /** Undefined if the run had none. */
  readonly recoveries?: readonly Recovery[] | undefined;
  /** Resources were measured, and what processes share was counted once. */
  readonly countsSharedOnce?: true | undefined;
  /** Why the event that a metric measures did not occur, by key. */
  readonly notDue?: { readonly [key: string]: string } | undefined;
}

/** One value of a metric, with its uncertainty. */
export interface Reading {
  /** The value to show. If `high` is Infinity it equals `low`, and must be shown as a lower bound. */
  readonly value: number;
  readonly low: number;
  readonly high: number;
  /** For a distribution: the number of samples, and how many of them never completed. */
  readonly count?: number | undefined;
  readonly never?: number | undefined;
}

/** Reads `write_outage_ms` or `rumor/delivery_ms.p99`. Returns undefined if the run has no such value. */
export function readMetric({ metrics, metricBounds = {} }: Measurements, name: string): Reading | undefined {
  const { key, statistic } = splitStatistic(name);
  const metric = Object.hasOwn(metrics, key) ? metrics[key] : undefined;
  const value = typeof metric === 'object' ? statistic && metric[statistic] : statistic ? undefined : metric;
  if (value === undefined) return undefined;
  const [low, high] = metricBounds[name] ?? [value, value];
  const reading = { value, low, high: high ?? Number.POSITIVE_INFINITY };
  return typeof metric === 'object' ? { ...reading, count: metric.count, never: metric.never ?? 0 } : reading;
}

/** Returns why a metric has no value, if the event that it measures did not occur. */
export function notDueReason({ metrics, notDue = {} }: Measurements, name: string): string | undefined {
  const { key } = splitStatistic(name);
  return Object.hasOwn(metrics, key) ? undefined : (notDue[key] ?? notDue[key.slice(key.lastIndexOf('/') + 1)]);
}

/** Splits `rumor/delivery_ms.p99` into its key and its statistic. */
export function splitStatistic(name: string): { readonly key: string; readonly statistic: Statistic | undefined } {
  const dot = name.lastIndexOf('.');
  const statistic = dot < 0 ? undefined : STATISTICS.find((each) => each === name.slice(dot + 1));
  return { key: statistic === undefined ? name : name.slice(0, dot), statistic };
}
