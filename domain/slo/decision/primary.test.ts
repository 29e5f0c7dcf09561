import { expect, test } from 'vitest';
import type { Judged } from './judge-signals.ts';
import { RUNS } from './levels.ts';
import { primaryResult } from './primary.ts';

/** The old build's value is 100, and the estimate is no change. `typical` and `mean` are the bounds of the increase. */
function runsNeeded(runs: number, bounds: { readonly typical: number; readonly mean: number }) {
  const views = Object.entries(bounds).map(([test, more]) => ({
    signal: { test },
    row: { figure: { least: 1 } },
    shift: { base: 100, values: [Array(runs), Array(runs)], bound: (level: number) => (level === 0.5 ? 0 : more) },
  }));
  return primaryResult('detection_ms', true, views as unknown as Judged[]).runsNeeded;
}

test('the runs that would exclude a doubling grow with the square of the wider bound, at most fourfold', () => {
  expect(runsNeeded(8, { typical: 50, mean: 90 })).toBeUndefined();
  expect(runsNeeded(8, { typical: 50, mean: 150 })).toBe(18);
  expect(runsNeeded(8, { typical: 150, mean: 50 })).toBe(18);
  expect(runsNeeded(8, { typical: 1000, mean: 50 })).toBe(32);
});

test('they are more than there are, and enough for a pass', () => {
  expect(runsNeeded(8, { typical: 100, mean: 50 })).toBe(9);
  expect(runsNeeded(1, { typical: 50, mean: 50 })).toBe(RUNS.toPass);
});
