/**
 * Tells from the waits of operations whether a queue in their way grows. A queue that gets more than it serves makes
 * each operation wait longer than those before, until it is full, and then turns the excess away. Times are in ns.
 */
import { NS_PER_MS } from '../../util/time-units.ts';
import type { NumberColumn } from './columns.ts';

/** When each operation entered and left a queue. `until` is NaN if it failed or was lost. */
export interface Waits {
  readonly from: NumberColumn;
  readonly until: NumberColumn;
}

type Ops = readonly number[];

export interface Growth {
  /** The median wait at the beginning and at the end. */
  readonly first: number;
  readonly last: number;
  /** The fraction of the arrivals that the queue does not serve. */
  readonly excess: number;
  readonly isCapped: boolean;
}

/**
 * Each is a Mann-Kendall test on the medians of consecutive groups of waits. Steady waits pass one less than once in
 * 40,000 times. Long groups see through the sawtooth of gossip rounds, and short ones allow for setbacks.
 */
const TREND_TESTS = [
  { groups: 24, minWaits: 24, minTau: 0.7 },
  { groups: 8, minWaits: 80, minTau: 1 },
];
/** Waits also rise slowly as state grows or timers drift. The slope is about the fraction of excess load. */
const MIN_SLOPE = 0.01;
const MIN_RISE = 200 * NS_PER_MS;
/** A warm-up levels off, so the second half must keep this fraction of the slope. */
const MIN_LATE_SLOPE = 1 / 3;
/** So many of the first operations find the queue nearly empty. */
const FIRST_WAITS = 5;
const MIN_CAP = 20 * NS_PER_MS;
const MIN_CAPPED_WAITS = 12;
/** A quantile is taken of at most this many evenly spaced waits, which keeps the cost linear. */
const MAX_SORTED = 200;

/** `ops` are in the order of their starts, under conditions that stay the same until `end`. */
export function growthOf(waits: Waits, ops: Ops, end: number): Growth | undefined {
  // What ends later may have been held back by the next fault, or sped up by the end of the load. Leaving out just
  // those would favour short waits, so as many are left out from the end.
  const inTime = ops.reduce((count, op) => (waits.until.get(op) <= end ? count + 1 : count), 0);
  const completed = completedIn(waits, ops).slice(0, inTime);
  const last = completed.at(-1);
  if (last === undefined) return undefined;
  for (const { groups, minWaits, minTau } of TREND_TESTS) {
    const trend = completed.length < minWaits ? undefined : trendOf(waits, split(completed, groups), minTau);
    if (trend !== undefined) return trend;
  }
  return capOf(waits, ops.slice(0, ops.lastIndexOf(last) + 1), completed.slice(0, FIRST_WAITS));
}

function trendOf(waits: Waits, groups: readonly Ops[], minTau: number): Growth | undefined {
  const points = groups.map((ops) => ({
    at: waits.from.get(ops[ops.length >> 1] ?? 0),
    wait: quantile(waits, ops, 0.5),
  }));
  const slopesIn = (some: typeof points): number[] =>
    some.flatMap((a, index) => some.slice(index + 1).map((b) => (b.wait - a.wait) / Math.max(1, b.at - a.at)));
  const [first = 0, last = 0] = [points[0]?.wait, points.at(-1)?.wait];
  if (last - first < MIN_RISE) return undefined;
  const slopes = slopesIn(points);
  const tau = slopes.reduce((sum, slope) => sum + Math.sign(slope), 0) / slopes.length;
  // The median of the pairs' slopes is Theil and Sen's estimate.
  const [slope, lateSlope] = [ranked(slopes, 0.5), ranked(slopesIn(points.slice(points.length / 2)), 0.5)];
  if (tau < minTau || slope < MIN_SLOPE || lateSlope < MIN_LATE_SLOPE * slope) return undefined;
  return { first, last, excess: slope / (1 + slope), isCapped: false };
}

/**
 * In a full queue, nearly all waits are about equally long, and much longer than the first ones, and operations keep
 * failing. Failures alone may be losses, or refusals that have nothing to do with the load.
 */
function capOf(waits: Waits, ops: Ops, firstOps: Ops): Growth | undefined {
  const late = ops.slice(Math.floor(0.75 * ops.length));
  const completed = completedIn(waits, late);
  const keepsFailing = split(late, 3).every((part) => completedIn(waits, part).length < part.length);
  if (completed.length < MIN_CAPPED_WAITS || !keepsFailing) return undefined;
  const first = quantile(waits, firstOps, 0.5);
  const [short, last] = [quantile(waits, completed, 0.1), quantile(waits, completed, 0.5)];
  if (2 * short < last || short < 2 * first + MIN_CAP) return undefined;
  return { first, last, excess: 1 - completed.length / late.length, isCapped: true };
}

const completedIn = ({ until }: Waits, ops: Ops): Ops => ops.filter((op) => !Number.isNaN(until.get(op)));

function split(ops: Ops, count: number): Ops[] {
  const startOf = (index: number): number => Math.floor((index * ops.length) / count);
  return Array.from({ length: count }, (_, index) => ops.slice(startOf(index), startOf(index + 1)));
}

export function quantile({ from, until }: Waits, ops: Ops, fraction: number): number {
  const length = Math.min(ops.length, MAX_SORTED);
  const picked = Array.from({ length }, (_, index) => ops[Math.floor((index * ops.length) / length)] ?? 0);
  return ranked(
    picked.map((op) => until.get(op) - from.get(op)),
    fraction,
  );
}

const ranked = (values: readonly number[], fraction: number): number =>
  new Float64Array(values).sort()[Math.floor(fraction * values.length)] ?? Number.NaN;
