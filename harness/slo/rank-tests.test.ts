import { expect, it } from 'vitest';
import { median } from '../util/statistics.ts';
import { holm, mannWhitneyP, normalCdf, shiftInterval, upperTailZ } from './rank-tests.ts';

const upTo = (n: number): number[] => Array.from({ length: n }, (_, index) => index + 1);

it('the median is the middle value, or the mean of the middle two', () => {
  expect([[30, 2, 10], [30, 2, 10, 4], []].map(median)).toEqual([10, 7, Number.NaN]);
});

it('the Mann-Whitney test is exact up to 80 values, and normal with a continuity correction above', () => {
  expect(mannWhitneyP(upTo(79), [99])).toBe(1 / 80);
  // U = 80 has a mean of 40 and a variance of 80 * 82 / 12, so z = 39.5 / 23.381 = 1.6894.
  expect(mannWhitneyP(upTo(80), [99])).toBeCloseTo(0.04557, 4);
  expect(mannWhitneyP(Array(80).fill(3), [3, 3])).toBe(1);
});

/** The differences are 1 to m * n. */
const intervalOf = (m: number, n: number) =>
  shiftInterval(
    upTo(m).map((index) => (1 - index) * n),
    upTo(n),
  );

it.each([
  [1, 38],
  [1, 39],
  [2, 7],
  [2, 8],
  [3, 5],
  [3, 9],
  [4, 6],
  [6, 5],
  [2, 78],
])('the interval of a shift between %i and %i values drops the critical value of U, by enumeration', (m, n) => {
  // An ordering is given by how many of the n values precede each of the m.
  const allU = (left: number, min: number): number[] =>
    left === 0
      ? [0]
      : upTo(n + 1 - min).flatMap((step) => allU(left - 1, min + step - 1).map((u) => u + min + step - 1));
  const sorted = allU(m, 0).sort((a, b) => a - b);
  const low = sorted[Math.floor(sorted.length / 40)] ?? 0;
  expect(intervalOf(m, n)).toEqual(low === 0 ? undefined : [low, m * n + 1 - low]);
});

// The critical value is m * n / 2 - 1.96 * sqrt(m * n * (m + n + 1) / 12) - 0.5, rounded down.
it.each([
  [1, 80, undefined],
  [2, 79, [15, 144]],
  [30, 60, [671, 1130]],
])('the interval of a shift between %i and %i values is %j by the normal approximation', (m, n, expected) => {
  expect(intervalOf(m, n)).toEqual(expected);
});

it.each([
  [0.5, 0],
  [0.1, 1.2816],
  [0.05, 1.6449],
  [0.001, 3.0902],
])('the normal distribution has a tail of %d above %d', (p, z) => {
  expect(Math.abs(upperTailZ(p) - z)).toBeLessThan(0.0011);
  expect([normalCdf(-z), 1 - normalCdf(z)]).toEqual([expect.closeTo(p, 4), expect.closeTo(p, 4)]);
});

it("Holm's correction tests in ascending order, and never above the level", () => {
  expect(holm([0.04, 0.5, 0.01, 0.02], (p) => p, 3, 0.05)).toEqual([true, false, true, true]);
});

it("Holm's correction counts a p-value that equals its level as significant", () => {
  expect(holm([0.025, 0.05], (p) => p, 2, 0.05)).toEqual([true, true]);
});
