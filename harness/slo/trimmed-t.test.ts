import { expect, it } from 'vitest';
import { lookAt } from './looks.ts';
import { studentTail } from './student-t.ts';
import { trimmedMean, twoPointP } from './trimmed-t.ts';

it.each([
  [12.706, 1, 0.025],
  [6.965, 2, 0.01],
  [4.785, 7, 0.001],
  [3.85, 20, 0.0005],
  [-2.015, 5, 0.95],
])("matches the table of Student's t at %f with %i degrees of freedom", (t, degrees, p) => {
  expect(studentTail(t, degrees) / p).toBeCloseTo(1, 2);
});

it('trims the mean and winsorizes the variance', () => {
  const { mean, standardError } = trimmedMean([-90, 1, 2, 3, 4, 5, 700]);
  expect([mean, standardError]).toEqual([3, Math.sqrt(18 / (5 * 4))]);
});

it('does not take equal differences for certainty', () => {
  expect(trimmedMean([1, 1, 1]).pAbove(0)).toBeCloseTo(1 / 64);
});

it.each([[[10]], [[10, 11]], [[10, 20, 30]]])('the looks %j spend the significance level once', (looks) => {
  const found = looks.map((pairs) => lookAt({ id: '', runs: 10, maxRuns: Math.max(...looks) }, pairs));
  expect(found.map(({ next }) => next)).toEqual([...looks.slice(1), undefined]);
  expect(found.reduce((sum, { alphaFraction }) => sum + alphaFraction, 0)).toBeCloseTo(1);
});

it('is an ordinary t-test below seven values', () => {
  // The standard error of 2 and 6 is 2, t(0.975, 1) = 12.706, and t(0.75, 1) = 1.
  const { mean, standardError, interval, pAbove } = trimmedMean([6, 2]);
  expect([mean, standardError, interval]).toEqual([4, 2, [4 - 25.412, 4 + 25.412]]);
  expect([pAbove(0), pAbove(4 - 2 * 3.078)]).toEqual([expect.closeTo(0.1476, 3), expect.closeTo(0.1, 3)]);
});

it('trims by value, and not by position', () => {
  expect(trimmedMean([3, 700, 1, 5, -90, 2, 4]).mean).toBe(3);
});

it('knows nothing from one value, and finds no evidence in values that equal the tested one', () => {
  const { pAbove, ...single } = trimmedMean([5]);
  expect([single, pAbove(0)]).toEqual([{ mean: 5, standardError: Infinity, interval: undefined }, 1]);
  expect(trimmedMean([2, 2, 2]).pAbove(2)).toBe(1);
});

it('the two-point limit is the probability of so many rises, by enumeration of four pairs', () => {
  const rises = Array.from(
    { length: 4 ** 4 },
    (_, outcome) => [0, 2, 4, 6].filter((bit) => ((outcome >> bit) & 3) === 0).length,
  );
  for (const higher of [0, 1, 2, 3, 4])
    expect(twoPointP(higher, 4)).toBeCloseTo(rises.filter((count) => count >= higher).length / 256, 12);
});
