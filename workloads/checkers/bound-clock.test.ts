import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { FaultEffect } from '../../impl/protocol.ts';
import { BoundClock } from './bound-clock.ts';
import { isMild } from './mild-faults.ts';

const MS = 1e6;
/** Each fault doubles the bound, and three together are severe. */
const widening = ({ length }: readonly unknown[]): number => (length >= 3 ? Infinity : 2 ** length);

it('agrees with a clock that advances in steps of 1/4 ms', () => {
  const windows = fc.array(fc.tuple(fc.nat(60), fc.integer({ min: 1, max: 40 })), { maxLength: 6 });
  const property = fc.property(windows, fc.nat(60), fc.integer({ min: 1, max: 30 }), (faults, fromMs, boundMs) => {
    const effects = faults.map(([atMs, forMs]) => ({ fault: 'f', atMs, untilMs: atMs + forMs, targets: [] }));
    let nowMs = fromMs;
    for (let passedMs = 0; passedMs < boundMs; nowMs += 0.25) {
      const factor = widening(effects.filter(({ atMs, untilMs }) => atMs <= nowMs && nowMs < untilMs));
      passedMs = factor === Infinity ? 0 : passedMs + 0.25 / factor;
    }
    const impairments = effects.map((effect) => ({ from: effect.atMs * MS, until: effect.untilMs * MS, effect }));
    expect(new BoundClock(impairments, widening).windowFrom(fromMs * MS, boundMs).deadline).toBe(nowMs * MS);
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

it.each<[FaultEffect[], boolean]>([
  [[{ lossRate: 0.1 }, { duplicateRate: 0.5 }, { delayMs: 100 }], true],
  [[{ lossRate: 0.06 }, { lossRate: 0.06 }], false],
  [[{ delayMs: 60 }, { delayMs: 60 }], false],
  [[{ wallErrorMs: 500 }, { timerDrift: 1.1 - 1 }], true],
  [[{ wallErrorMs: 501 }], false],
  [[{ lossRate: 0.1, lossBurst: 20 }], false],
  [[{ stallMs: 1 }], false],
])('with a bound of 5 s, %j is mild: %s', (effects, expected) => {
  expect(isMild(effects, 5000)).toBe(expected);
});
