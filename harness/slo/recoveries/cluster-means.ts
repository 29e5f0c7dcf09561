/** Recoveries of one cluster are not independent, so a test takes one mean from each cluster. */
import { groupBy } from '../../../impl/primitives/entries.ts';
import { meanOf, sumOf } from '../../util/statistics.ts';
import { studentTail } from '../student-t.ts';
import { ofSide, type Sample } from './samples.ts';

export type Value = Pick<Sample, 'side' | 'pair' | 'value'>;

/** Returns one build's means, by pair. */
export const meansByPair = (values: readonly Value[], side: 0 | 1): Map<number, number> =>
  new Map(
    [...groupBy(ofSide(values, side), ({ pair }) => pair)].map(([pair, own]) => [
      pair,
      meanOf(own.map(({ value }) => value)),
    ]),
  );

export function squaresOf(values: readonly number[]): number {
  const mean = meanOf(values);
  return sumOf(values.map((value) => (value - mean) ** 2));
}

/**
 * The t-test that the new build's clusters have the higher mean. Pairs remove what a seed does to a single fault. Over
 * many faults that evens out, and separate samples have twice the degrees of freedom.
 */
export function testRise(values: readonly Value[], isPaired = false): { readonly rise: number; readonly p: number } {
  const [before, after] = [meansByPair(values, 0), meansByPair(values, 1)];
  const groups = isPaired
    ? [[...after].flatMap(([pair, value]) => (before.has(pair) ? value - (before.get(pair) ?? 0) : []))]
    : [[...after.values()], [...before.values()].map((value) => -value)];
  const rise = sumOf(groups.map(meanOf));
  if (groups.some(({ length }) => length < 2)) return { rise, p: 1 };
  const variance = sumOf(groups.map((group) => squaresOf(group) / group.length / (group.length - 1)));
  return { rise, p: studentTail(rise === 0 ? 0 : rise / Math.sqrt(variance), groups.flat().length - groups.length) };
}
