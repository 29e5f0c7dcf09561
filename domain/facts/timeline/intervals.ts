/** Arithmetic on intervals of time. */

import { countBefore } from '../../../impl/primitives/search-sorted.ts';

/** Half-open, sorted and disjoint intervals, in ns. */
export type Intervals = readonly (readonly [from: number, until: number])[];
const FROM = 0;
const UNTIL = 1;

/** Sorts intervals and merges those that overlap or touch. */
export function mergeIntervals(items: Intervals): Intervals {
  if (items.length < 2) return items.map(({ 0: from, 1: until }) => [from, until]);
  const intervals = [...items].sort((a, b) => a[FROM] - b[FROM]);
  const out: [from: number, until: number][] = [];
  let last: [from: number, until: number] | undefined;
  for (const { 0: from, 1: until } of intervals) {
    if (last !== undefined && from <= last[UNTIL]) last[UNTIL] = Math.max(last[UNTIL], until);
    else {
      last = [from, until];
      out.push(last);
    }
  }
  return out;
}

/** Whether [from, until] overlaps any of the sorted, disjoint, half-open intervals. */
export function overlaps(intervals: Intervals, from: number, until: number): boolean {
  // Only the first interval that ends after `from` can overlap.
  const first = intervals[countBefore(intervals.length, (index) => (intervals[index]?.[UNTIL] ?? 0) <= from)];
  return first !== undefined && first[FROM] <= until;
}
