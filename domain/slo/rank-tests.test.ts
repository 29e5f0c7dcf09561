import { expect, it } from 'vitest';
import { median } from '../../util/statistics.ts';
import { holm, mannWhitneyP, normalCdf } from './rank-tests.ts';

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

it.each([
  [0.5, 0],
  [0.1, 1.2816],
  [0.05, 1.6449],
  [0.001, 3.0902],
])('the normal distribution has a tail of %d above %d', (p, z) => {
  expect([normalCdf(-z), 1 - normalCdf(z)]).toEqual([expect.closeTo(p, 4), expect.closeTo(p, 4)]);
});

it("Holm's correction tests in ascending order, and never above the level", () => {
  expect(holm([0.04, 0.5, 0.01, 0.02], (p) => p, 3, 0.05)).toEqual([true, false, true, true]);
});

it("Holm's correction counts a p-value that equals its level as significant", () => {
  expect(holm([0.025, 0.05], (p) => p, 2, 0.05)).toEqual([true, true]);
});
