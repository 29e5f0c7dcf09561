import { expect, it } from 'vitest';
import { INDEPENDENT, PAIRED } from './designs.ts';
import { lookAt } from './looks.ts';
import { holm, normalCdf, upperTailZ } from './rank-tests.ts';
import { studentT, studentTail } from './student-t.ts';

it('tests independent samples by their ranks', () => {
  const test = INDEPENDENT.test([1, 2, 3], [11, 13, 15], 0);
  expect(test).toMatchObject({ higherP: 0.05, lowerP: 1, shift: 11, varies: true });
  expect(test.deviation).toBeCloseTo(Math.SQRT2 * 1.48 * 2);
  expect([test.withinP(15), test.withinP(5), INDEPENDENT.smallestP(3, 3)]).toEqual([0.05, 1, 0.05]);
  expect(INDEPENDENT.test([1, 1], [1, 1], 0).varies).toBe(false);
});

const tenOf = (value: number): number[] => Array(10).fill(value);

it.each([
  [100, 150, 50],
  [100, 50, -50],
  [0, 5, 5],
  [100, 100, 0],
  // An event that completes on one side only counts as a factor of 2, on the value plus the offset of 10.
  [100, Infinity, 110],
])('pairs that go from %d to %d shift by %d', (from, to, shift) => {
  const test = PAIRED.test(tenOf(from), tenOf(to), 10);
  expect(test.shift).toBeCloseTo(shift);
  expect([test.higherP < 0.01, test.lowerP < 0.01, test.varies]).toEqual([shift > 0, shift < 0, shift !== 0]);
  expect([-1, 1].map((by) => test.withinP(Math.abs(shift) + by) < 0.05)).toEqual([false, true]);
});

it('the three looks of a gate are evenly spaced, and together spend the whole level', () => {
  const looks = [10, 11, 99].map((pairs) => lookAt({ id: '', runs: 10, maxRuns: 31 }, pairs));
  expect(looks).toMatchObject([
    { runs: 10, next: 21 },
    { runs: 21, next: 31 },
    { runs: 31, next: undefined },
  ]);
  expect(looks.reduce((sum, { alphaFraction }) => sum + alphaFraction, 0)).toBeCloseTo(1, 9);
});

it.each([
  [
    [0.05, 0.025],
    [true, true],
  ],
  [
    [0.051, 0.025],
    [false, true],
  ],
  [
    [0.03, 0.026],
    [false, false],
  ],
])("Holm's correction of %j at 0.05 is %j", (ps, expected) => {
  expect(holm(ps, (p) => p, 2, 0.05)).toEqual(expected);
});

it.each([
  [1, 12.706],
  [2, 4.303],
  [3, 3.182],
  [4, 2.776],
  [5, 2.571],
  [10, 2.228],
  [30, 2.042],
])("Student's t with %i degrees of freedom has the published 97.5th percentile", (degrees, t) => {
  expect(Math.abs(studentT(degrees) / t - 1)).toBeLessThan(0.002);
  expect(studentTail(t, degrees)).toBeCloseTo(0.025, 4);
});

it('the normal distribution has its published values', () => {
  expect(normalCdf(1)).toBeCloseTo(0.8413447, 6);
  expect(normalCdf(-2)).toBeCloseTo(0.0227501, 6);
  expect(upperTailZ(0.025)).toBeCloseTo(1.96, 2);
});

it('the deviation of independent samples comes from the larger median absolute deviation', () => {
  expect(INDEPENDENT.test([10, 14, 20], [5, 6, 7], 0).deviation).toBeCloseTo(Math.SQRT2 * 1.48 * 4, 9);
});

it('a fall of independent samples is within a margin only if that is larger', () => {
  const { withinP } = INDEPENDENT.test([11, 13, 15], [1, 2, 3], 0);
  expect([withinP(15), withinP(5)]).toEqual([0.05, 1]);
});

it('states the mean log ratio of pairs, its interval and its deviation as changes of the median', () => {
  // With the offset of 1, the log ratios are 0.1, 0.2 and 0.3: their standard deviation is 0.1, and t(0.975, 2) =
  // 4.303.
  const after = [0.1, 0.2, 0.3].map((log) => 100 * Math.exp(log) - 1);
  const { shift, interval, deviation } = PAIRED.test([99, 99, 99], after, 0);
  const halfWidth = (4.303 * 0.1) / Math.sqrt(3);
  const expected = [...[0.2, 0.2 - halfWidth, 0.2 + halfWidth].map((log) => 100 * Math.expm1(log)), 10];
  expect([shift, ...(interval ?? []), deviation]).toEqual(expected.map((value) => expect.closeTo(value, 6)));
});

it('a pair that completes on one side only counts as the most extreme ratio of the others', () => {
  expect(PAIRED.test([9, 9], [79, Infinity], 0).shift).toBeCloseTo(70);
  expect(PAIRED.test([79, Infinity, 79], [9, 9, 9], 0).shift).toBeCloseTo(-70);
});

it('pairs vary if any of them differs, and two events that never complete do not', () => {
  expect(PAIRED.test([5, 5], [5, 6], 0).varies).toBe(true);
  expect(PAIRED.test([Infinity, Infinity], [Infinity, Infinity], 0)).toMatchObject({ varies: false, shift: 0 });
  expect(PAIRED.smallestP(3, 3)).toBeCloseTo(1 / 64, 12);
});
