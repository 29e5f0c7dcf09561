/** What a recount yields, and the statistics of its samples. */
import type { Statistic } from '../../../domain/model/results/measurements.ts';

/** A sample or a single number lies in this range. `high` is Infinity if it never completed. */
export interface Range {
  readonly low: number;
  readonly high: number;
  /** The value to show, if the definition names one between the bounds. */
  readonly value?: number;
}

export const exactly = (value: number): Range => ({ low: value, high: value });
export const atLeast = (low: number): Range => ({ low, high: Infinity });
export const isCensored = ({ high }: Range): boolean => high === Infinity;
export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
export const unique = <T>(values: readonly T[]): T[] => [...new Set(values)];

/** The maximum of some ranges; 0 if there are none. */
export const longest = (ranges: readonly Range[]): Range => ({
  low: Math.max(0, ...ranges.map(({ low }) => low)),
  high: Math.max(0, ...ranges.map(({ high }) => high)),
});

const PER_MILLE = { min: 0, p50: 500, p90: 900, p95: 950, p99: 990, p999: 999, max: 1000 };

export function statisticOf(values: readonly number[], statistic: Statistic): number {
  if (statistic === 'count') return values.length;
  if (statistic === 'mean') return sum(values) / values.length;
  const sorted = [...values].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  const ranked = (rank: number): number => sorted[rank - 1] ?? NaN;
  const n = sorted.length;
  if (statistic === 'p50' && n % 2 === 0) return (ranked(n / 2) + ranked(n / 2 + 1)) / 2;
  return ranked(Math.max(1, Math.ceil((n * PER_MILLE[statistic]) / 1000)));
}

/** By key. A metric that is in none of these is not due. */
export class Tally {
  readonly samples = new Map<string, Range[]>();
  readonly numbers = new Map<string, Range>();
  readonly amounts = new Map<string, readonly [count: number, of: number]>();
  /** Metrics that are due even if they have no value. */
  readonly due = new Set<string>();

  /** Adds a sample to the metric and to each of these scopes of it. */
  add(name: string, scopes: readonly string[], sample: Range): void {
    for (const key of [name, ...unique(scopes).map((scope) => `${scope}/${name}`)]) {
      if (!this.samples.has(key)) this.samples.set(key, []);
      this.samples.get(key)?.push(sample);
    }
  }

  set(key: string, value: number | Range): void {
    this.numbers.set(key, typeof value === 'number' ? exactly(value) : value);
  }

  setAmount(name: string, count: number, of: number): void {
    this.set(name, count);
    this.amounts.set(name, [count, of]);
  }

  /** Counts the failures among some items. Without items, the metric is not due. */
  count<T>(name: string, items: readonly T[], isFailure: (item: T, index: number) => boolean): void {
    if (items.length > 0) this.setAmount(name, items.filter(isFailure).length, items.length);
  }
}

/** Returns all items under the prefix '', and those of each scope under `SCOPE/`. Empty groups are omitted. */
export function byScope<T>(items: readonly T[], scopesOf: (item: T) => readonly string[]): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    for (const prefix of ['', ...unique(scopesOf(item)).map((scope) => `${scope}/`)]) {
      if (!groups.has(prefix)) groups.set(prefix, []);
      groups.get(prefix)?.push(item);
    }
  }
  return groups;
}
