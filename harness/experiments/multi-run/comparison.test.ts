import { expect, it } from 'vitest';
import { DEFINITIONS } from '../../slo/definitions.ts';
import { compareRuns, hasRegression } from './comparison.ts';

/** Seven valid runs, of which the first `losing` lost writes. */
const sideOf = (losing: number, figures = {}) => ({
  definitions: DEFINITIONS,
  runs: Array.from({ length: 7 }, (_, run) => ({
    seed: String(run),
    verdict: 'valid',
    figures: { broken: 0, ...figures },
    harm: run < losing ? ['acknowledged writes were lost'] : [],
  })),
});

it.each([
  [0, 7, true],
  [0, 2, false],
  [3, 5, false],
  [7, 7, false],
  [7, 0, false],
])('an unclaimed anomaly in %i of 7 runs before and %i after is a regression: %s', (before, after, expected) => {
  expect(hasRegression(compareRuns(sideOf(before), sideOf(after)))).toBe(expected);
});

it('only the baseline may lack write propagation', () => {
  const [untimed, timed] = [sideOf(0), sideOf(0, { 'write_all_ms.p95': 200 })];
  expect(compareRuns(untimed, timed).missing).toBeUndefined();
  expect(compareRuns({ ...untimed, definitions: 2 }, timed).missing).toBeUndefined();
  expect(compareRuns(timed, untimed).missing).toContain('write_all_ms.p95');
});
