import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import { Stalls } from '../../../domain/facts/timeline/stalls.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { faultFreeConditions } from '../../../impl/protocol.testkit.ts';
import type { Bounds, Claim, FaultEffect } from '../../../impl/protocol.ts';
import { BoundClock, clocksOf, wideningOf } from './bound-clock.ts';
import { Exemptions } from './exemptions.ts';
import { isMild } from './mild-faults.ts';

const MS = 1e6;
/** Each fault doubles the bound, and three together are severe. */
const widening = ({ length }: readonly unknown[]): number => (length >= 3 ? Infinity : 2 ** length);

it('agrees with a clock that advances in steps of 1/4 ms', async () => {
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
  await fc.assert(property, { seed: 1, numRuns: 500 });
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

describe('the factor by which faults widen a bound of 1 s', () => {
  function factorOf(effects: FaultEffect[], bound: keyof Bounds = 'refutationMs', extra: Partial<CheckedChannel> = {}) {
    const plan = { name: 'p', protocol: 'p', settings: {} };
    const channel = {
      name: 'p',
      plan,
      role: 'membership',
      converges: false,
      claims: [],
      bounds: { [bound]: 1000 },
      ...extra,
    };
    return wideningOf(faultFreeConditions(3, { linkLatencyMs: 2 }), channel, 'assertions', bound)(effects);
  }

  it.each<readonly [keyof Bounds, FaultEffect[], number]>([
    ['refutationMs', [], 1],
    ['detectionMs', [{ lossRate: 0.1 }], 1 / 0.9 ** 4],
    ['failoverMs', [{ lossRate: 0.1 }], 1 / 0.9 ** 4],
    // A round trip fails with probability 0.19, and 0.19^13 is the first power below 1e-9.
    ['refutationMs', [{ lossRate: 0.1 }], 13],
    ['refutationMs', [{ delayMs: 5 }, { delayMs: 15 }], 1.2],
    ['refutationMs', [{ timerDrift: 0.04 }, { timerDrift: 0.05 }], 1 / (0.96 * 0.95)],
    ['refutationMs', [{ lossRate: 0.1 }, { delayMs: 20 }, { timerDrift: 0.05 }], (13 * 1.2) / 0.95],
    ['detectionMs', [{ lossRate: 0.5 }], Infinity],
  ])('for %s under %j is %d', (bound, effects, expected) => {
    expect(factorOf(effects, bound)).toBeCloseTo(expected, 9);
  });

  it.each([
    [200, 2.4],
    [50, 1.1],
  ])("is the protocol's own if that is larger: %i hops of 12 ms give %d", (hops, expected) => {
    const boundsUnder: CheckedChannel['boundsUnder'] = ({ linkLatencyMs }) => ({ refutationMs: hops * linkLatencyMs });
    expect(factorOf([{ delayMs: 10 }], 'refutationMs', { boundsUnder })).toBeCloseTo(expected, 9);
  });

  it.each([
    ['assertions', 12, 1.1],
    ['assertions', 11, Infinity],
    ['assertions', 1, 1.1],
    ['other', 11, 1.1],
  ])('with a claim of %s for latencies up to %i ms, and a rise from 2 to 12 ms, is %d', (property, maxMs, expected) => {
    const beyond: Claim['beyond'] = (_, { linkLatencyMs }) => (linkLatencyMs > maxMs ? 'too slow' : undefined);
    expect(factorOf([{ delayMs: 10 }], 'refutationMs', { claims: [claim(property, { beyond })] })).toBeCloseTo(
      expected,
      9,
    );
  });
});

it.each([
  ['n1', 10, 10],
  ['n1', 11, 50],
  ['n1', 60, 60],
  ['n2', 11, 11],
])(
  'if n1 is exempt from 30 to 50 ms, a bound of 20 ms for %s from %i ms starts at %i ms',
  (member, fromMs, startMs) => {
    const clockOf = clocksOf(
      [],
      widening,
      new Exemptions([{ why: 'documented', members: ['n1'], fromMs: 30, untilMs: 50 }]),
    );
    expect(clockOf('n3', member).windowFrom(fromMs * MS, 20)).toEqual({
      start: startMs * MS,
      deadline: (startMs + 20) * MS,
    });
  },
);

it.each([
  [20, 10],
  [21, 50],
])(
  'a bound from 10 ms that a fault until %i ms widens, before a restart from 35 to 50 ms, starts at %i ms',
  (untilMs, startMs) => {
    const impairment = { from: 0, until: untilMs * MS, effect: { fault: 'f', atMs: 0, untilMs, targets: [] } };
    expect(new BoundClock([impairment], widening, [[35 * MS, 50 * MS]]).windowFrom(10 * MS, 20).start).toBe(
      startMs * MS,
    );
  },
);

it.each<[stalledAtS: number[], untilS: number, isExplained: boolean]>([
  [[4], 10, true],
  [[4], 24, true],
  [[4], 30, false],
  [[24], 30, false],
  [[4, 24], 30, true],
])(
  'with a restart from 10 to 20 s, stalls at %j s explain a miss until %i s: %s',
  (stalledAtS, untilS, isExplained) => {
    const stalls = new Stalls();
    for (const at of stalledAtS) stalls.add({ who: 'n1', from: at * 1e9, until: (at + 2) * 1e9, lostMs: 2000 });
    const clock = new BoundClock([], widening, [[10e9, 20e9]]);
    expect(clock.explainMiss(stalls, 0, untilS * 1e9, 5000) !== undefined).toBe(isExplained);
  },
);
