import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import { testShift } from './shift-test.ts';

const figure = { name: 'time', doc: '', least: 1 };
const samplesOf = (runs: readonly (readonly number[])[]) => runs.map((run) => run.map((value) => ({ value })));
/** The test adds the metric's minimum to each value before it takes the logarithm. */
const withLogs = (logs: readonly number[]) => samplesOf(logs.map((log) => [Math.exp(log) - 1]));
const shiftOf = (before: readonly number[], after: readonly number[], pairs = 0) =>
  testShift({ figure, test: 'typical', before: withLogs(before), after: withLogs(after) }, pairs);
const near = (value: number, digits = 3) => expect.closeTo(value, digits);

it("is Welch's test of two samples below seven runs", () => {
  // Both variances are 1, so t = 3 / sqrt(2 / 3) = 3.674. t(0.975, 4) = 2.7764.
  const shift = shiftOf([1, 2, 3], [4, 5, 6]);
  const error = Math.sqrt(2 / 3);
  expect(shift).toMatchObject({
    rise: near(3),
    error: near(error),
    degrees: 4,
    higherP: near(0.01066, 4),
    lowerP: near(0.98934, 4),
  });
  const ratioAt = (level: number): number => 1 + shift.bound(level) / (shift.base + 1);
  expect([0.975, 0.5, 0.025].map(ratioAt).map(Math.log)).toEqual(
    [-1, 0, 1].map((sign) => near(3 + sign * 2.7764 * error)),
  );
});

it('keeps the variances of the builds apart', () => {
  // The variances of the means are 4/3 and 1/15, so the degrees are (7/5)² / ((4/3)²/2 + (1/15)²/5).
  const shift = shiftOf(
    [1, 3, 5],
    [4.4, 4.4, 5, 5, 5.6, 5.6].map((log) => 5 + (log - 5) * Math.sqrt(0.4 / 0.288)),
  );
  expect(shift).toMatchObject({ rise: near(2), error: near(Math.sqrt(7 / 5)), degrees: near(2.2028) });
});

it("is Yuen's test from seven runs, which trims by value", () => {
  // Each side keeps five values, and its winsorized sum of squares is 18.
  const shift = shiftOf([3, 70, 1, 5, 0.1, 2, 4], [0.2, 3, 4, 5, 6, 7, 30]);
  expect(shift).toMatchObject({ rise: near(2), error: near(Math.sqrt((2 * 18) / (5 * 4))), degrees: 8 });
});

it('uses the pairs only where they remove most of the variance', () => {
  // The differences are 0.1, 0.2 and 0.3.
  expect(shiftOf([1, 2, 3], [1.1, 2.2, 3.3], 3)).toMatchObject({
    rise: near(0.2),
    error: near(0.1 / Math.sqrt(3)),
    degrees: 2,
  });
  expect(shiftOf([1, 2, 3], [3.3, 2.2, 1.1], 3).degrees).toEqual(near(4, 1));
});

it('takes one value from each cluster: its geometric mean, or its mean', () => {
  const sides = {
    figure,
    before: samplesOf([
      [0, 99],
      [9, 9],
    ]),
    after: samplesOf([
      [9, 9],
      [9, 9],
    ]),
  };
  expect(testShift({ ...sides, test: 'typical' }, 0)).toMatchObject({ base: near(9), rise: near(0), degrees: 2 });
  expect(testShift({ ...sides, test: 'mean' }, 0)).toMatchObject({
    base: near(29.25),
    rise: near(Math.log(10 / 30.25)),
  });
});

it('knows nothing from one run of each build, and finds no evidence in equal values', () => {
  expect(shiftOf([1], [9])).toMatchObject({ error: Infinity, higherP: 0.5 });
  expect(shiftOf([2, 2, 2], [2, 2, 2])).toMatchObject({ varies: false, higherP: 0.5 });
});

it('ranks an event that never completed above all others', () => {
  expect(shiftOf([1, 1.1, 1.1, 1.2], Array(4).fill(Infinity)).higherP).toBeLessThan(0.001);
  expect(shiftOf([Infinity, Infinity], [Infinity, Infinity])).toMatchObject({ varies: false, rise: 0 });
});

it.each([
  [4, 4, 1],
  [8, 8, 1],
  [14, 14, 1],
  [8, 14, 0.15],
  [14, 8, 6],
])('about keeps its level on log-normal values of %i and %i runs, with spreads of 1 and %d', (old, next, spread) => {
  const random = split('shift', String(old));
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
  const side = (runs: number, sigma: number) => Array.from({ length: runs }, () => 40 + sigma * normal());
  const wrong = Array.from({ length: 2000 }, () =>
    shiftOf(side(old, 1), side(next, spread), Math.min(old, next)),
  ).filter(({ higherP }) => higherP <= 0.05);
  // Three standard deviations of the count are 29.
  expect(Math.abs(wrong.length - 100)).toBeLessThan(30);
});

it('takes a few very slow clusters for no proof of a higher mean', () => {
  const clusters = (slow: number) => samplesOf(Array.from({ length: 8 }, (_, index) => [index < slow ? 10_000 : 200]));
  const { higherP } = testShift({ figure, test: 'mean', before: clusters(0), after: clusters(4) }, 0);
  // t = sqrt(7) with 7 degrees, since the old build does not vary. On the logarithm of the mean alone, p is below 1e-5.
  expect(higherP).toEqual(near(0.0166, 4));
});
