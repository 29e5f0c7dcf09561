import { expect, it } from 'vitest';
import { plannedEffects } from '../protocol.testkit.ts';
import type { PlannedEffect } from '../protocol.ts';
import { attemptsNeeded, combinedLossRate, maySilenceFor } from './effects.ts';

it('combines independent losses', () => {
  expect(combinedLossRate([{ lossRate: 0.5 }, { lossRate: 0.5 }, { delayMs: 1 }])).toBe(0.75);
});

it('needs more attempts for more loss, and for bursts', () => {
  const effects = [{}, { lossRate: 0.01 }, { lossRate: 0.01, lossBurst: 2 }, { lossRate: 1 }];
  expect(effects.map((effect) => attemptsNeeded([effect]))).toEqual([1, 6, 73, Infinity]);
});

it.each<[Partial<PlannedEffect>, boolean]>([
  [{ delayMs: 1 }, false],
  [{ delayMs: 1000 }, true],
  [{ lossRate: 0.01 }, false],
  [{ lossRate: 1 }, true],
  [{ lossRate: 1, untilMs: 500 }, false],
  [{ stallMs: 2000 }, true],
])('whether %j may silence a member for 2 s is %s', (effect, expected) => {
  expect(maySilenceFor({ effects: plannedEffects(effect) }, 2000, 200)).toBe(expected);
});
