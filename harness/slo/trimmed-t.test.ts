import { expect, it } from 'vitest';
import { lookAt } from './looks.ts';
import { studentTail } from './student-t.ts';
import { trimmedMean } from './trimmed-t.ts';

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
