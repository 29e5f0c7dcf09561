/** Computes the values that a counter may have, given that each indeterminate addition took effect either fully or not at all. */

/** Inclusive bounds. */
export type SumRange = readonly [min: number, max: number];

/** A plan with large additions can have exponentially many sums. Beyond this many ranges, the gaps between them are allowed too. */
const MAX_RANGES = 10_000;

/** Returns the possible sums as sorted ranges with gaps between them. */
export function possibleSums(certain: number, indeterminate: readonly number[]): readonly SumRange[] {
  let ranges: SumRange[] = [[certain, certain]];
  for (const delta of indeterminate) {
    const shifted = ranges.map(([min, max]): SumRange => [min + delta, max + delta]);
    const allowedGap = ranges.length > MAX_RANGES ? Number.POSITIVE_INFINITY : 1;
    const sorted = [...ranges, ...shifted].sort(([a], [b]) => a - b);
    ranges = [];
    for (const [min, max] of sorted) {
      const last = ranges.at(-1);
      if (last === undefined || min > last[1] + allowedGap) ranges.push([min, max]);
      else ranges[ranges.length - 1] = [last[0], Math.max(last[1], max)];
    }
  }
  return ranges;
}

export function isPossibleSum(ranges: readonly SumRange[], value: number): boolean {
  return ranges.some(([min, max]) => min <= value && value <= max && Number.isInteger(value - min));
}
