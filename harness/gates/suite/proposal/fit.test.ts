import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { timesOf } from './costs.ts';
import { type Cost, fitToLimit } from './fit.ts';

const MINUTE = 60_000;

/** `seconds` is the length of a repetition, and half of what a cluster takes apart from those. */
function costsOf(seconds: number, atOnce = 14): Cost[] {
  const times = { fixedMs: 2000 * seconds, repetitionMs: 1000 * seconds, atOnce };
  return [
    { ...times, name: 'steady', kind: 'runs', usual: 1, counts: [1] },
    { ...times, name: 'partition', kind: 'recoveries', hasStrictSlo: true, usual: 5, counts: [5, 10, 15] },
    { ...times, name: 'crash', kind: 'recoveries', usual: 6, counts: [3, 6, 9, 12] },
    { ...times, name: 'bridge', kind: 'other', usual: 3, counts: [3, 4, 5] },
    { ...times, name: 'rolling', kind: 'path', usual: 6, counts: [6] },
  ];
}

test.each([
  [1, 14, 10, 95, [15, 12, 5]],
  [14, 14, 10, 95, [5, 6, 3]],
  [17, 14, 10, 95, [5, 3, 3]],
  [21, 14, 10, 90, [5, 3, 3]],
  [30, 14, 15, 90, [5, 3, 3]],
  [10, 1, 70, 90, [5, 3, 3]],
  // The longest run decides.
  [60, 1000, 20, 95, [5, 3, 3]],
])('repetitions of %i s, %i clusters at once: %i minutes, an SLO of %i percent, and %j', (seconds, atOnce, ...fit) => {
  const { limitMs, sloPercent, repetitions } = fitToLimit(costsOf(seconds, atOnce));
  const counts = ['partition', 'crash', 'bridge'].map((name) => repetitions.get(name));
  expect([limitMs / MINUTE, sloPercent, counts]).toEqual(fit);
});

test.each([
  [1400, 8],
  [1600, 4],
])('a full schedule gets further repetitions only if they are cheap: of %i ms, %i', (repetitionMs, count) => {
  const quick: Cost = {
    name: 'quick',
    kind: 'other',
    fixedMs: 100_000,
    repetitionMs,
    usual: 4,
    counts: [4, 8, 12],
    atOnce: 14,
  };
  expect(fitToLimit([...costsOf(18), quick]).repetitions.get('quick')).toBe(count);
});

test('the estimate counts the runs of both builds, and one finding', () => {
  const cost: Cost = {
    name: 'a',
    kind: 'other',
    fixedMs: 20_000,
    repetitionMs: 10_000,
    usual: 3,
    counts: [3],
    atOnce: 5,
  };
  expect(fitToLimit([cost]).requiredMs).toBe((2 + 8) * 10_000);
});

test('a pass always fits, and repetitions are added only within three quarters of the limit', async () => {
  const [seconds, atOnce, minutes] = [fc.integer({ min: 1, max: 200 }), fc.integer({ min: 1, max: 20 }), fc.nat(60)];
  await fc.assert(
    fc.property(seconds, atOnce, minutes, (seconds, atOnce, minutes) => {
      const [costs, wantedMs] = [costsOf(seconds, atOnce), (1 + minutes) * MINUTE];
      const { limitMs, requiredMs, longestRunMs, repetitions } = fitToLimit(costs, wantedMs);
      expect(limitMs).toBeGreaterThanOrEqual(Math.max(wantedMs, requiredMs / 0.9, 2 * longestRunMs));
      if (costs.some(({ name, counts }) => repetitions.get(name) !== counts[0]))
        expect(requiredMs).toBeLessThanOrEqual(0.75 * limitMs);
    }),
    { seed: 1, numRuns: 200 },
  );
});

test.each([
  ['real', [50_000, 70_000], { fixedMs: 36_000, repetitionMs: 8000 }],
  ['simulated', [300], { fixedMs: 0, repetitionMs: 100 }],
])('the wall time of a %s run is divided', (_, wallsMs, times) => {
  const recoveries = [
    { atMs: 5000, checkedAtMs: 11_000 },
    { atMs: 11_000, checkedAtMs: 21_000 },
  ];
  expect(timesOf([{ recoveries } as unknown as RunVerdict], wallsMs, 3)).toEqual(times);
});
