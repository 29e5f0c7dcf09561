import { describe, expect, it } from 'vitest';
import { TestHistory } from '../../../domain/facts/history.testkit.ts';
import { decideWait, type WaitState } from './wait-conditions.ts';

type Changes = Partial<Omit<WaitState, 'quiescence'>> & { readonly quiescence?: Partial<WaitState['quiescence']> };

const HEALED_AT_MS = 5000;
const DEADLINE_MS = 10_000;
const LIMITS = { deadlineMs: DEADLINE_MS, pollEveryMs: 250 };
const context = new TestHistory({ channels: [] }).context();

/** Without `changes`, the members agree and nothing is pending. */
function decide(sinceHealMs: number, { quiescence, ...changes }: Changes = {}) {
  return decideWait({
    nowNs: (HEALED_AT_MS + sinceHealMs) * 1e6,
    healedAtMs: HEALED_AT_MS,
    sinceHealMs,
    limits: LIMITS,
    startingMs: 0,
    deadlineFromMs: 0,
    steadyPolls: 2,
    silentSinceMs: [],
    isReactionPending: false,
    responseBoundMs: 12_000,
    ...changes,
    quiescence: {
      context,
      minWaitMs: 1000,
      missingEvidence: undefined,
      isBroadcastMissing: false,
      isDeliveryPending: false,
      isEpochPending: false,
      isGhostPending: () => false,
      isRestartPending: () => false,
      ...quiescence,
    },
  });
}

const reasonsAt = (times: readonly number[], changes?: Changes) => times.map((ms) => decide(ms, changes)?.reason);

describe("until the run's deadline", () => {
  const minWaitMs = 3 * DEADLINE_MS;
  it.each<[string, Changes]>([
    ['agreement', { steadyPolls: 1 }],
    ['broadcasts', { quiescence: { isDeliveryPending: true } }],
    ['calls', { quiescence: { minWaitMs, missingEvidence: 'calls', isEpochPending: true } }],
    ['epoch', { quiescence: { minWaitMs, missingEvidence: 'epoch' } }],
    ['epoch', { quiescence: { minWaitMs, isEpochPending: true } }],
    ['bounds', { quiescence: { minWaitMs } }],
    ['reaction', { isReactionPending: true }],
  ])('it waits for %s, given %j', (reason, changes) => {
    expect(reasonsAt([9999, 10_000], changes)).toEqual([reason, undefined]);
    expect(reasonsAt([12_999, 13_000], { ...changes, deadlineFromMs: 3000 })).toEqual([reason, undefined]);
  });
});

it('waits for calls, an epoch and the bounds only for the time that they are allowed', () => {
  expect(reasonsAt([999, 1000])).toEqual(['bounds', undefined]);
  expect(reasonsAt([999, 1000], { quiescence: { missingEvidence: 'calls' } })).toEqual(['calls', undefined]);
  expect(reasonsAt([999, 1000], { quiescence: { isEpochPending: true } })).toEqual(['epoch', undefined]);
});

it.each([
  ['before the heal', [1000], 13_000],
  ['after the heal', [1000, HEALED_AT_MS + 4000], 17_000],
  ['after twice the deadline', [HEALED_AT_MS + 25_000], 33_000],
])('gives a process that fell silent %s its bound and a second', (_, silentSinceMs, lastMs) => {
  expect(reasonsAt([lastMs, lastMs + 1], { silentSinceMs })).toEqual(['response', undefined]);
});

describe('a broadcast that need not be delivered', () => {
  const missing = { limits: { ...LIMITS, watchMs: 15_000 }, quiescence: { isBroadcastMissing: true } };

  it('is awaited past the deadline, counted from the last start', () => {
    expect(reasonsAt([17_250, 17_251], { ...missing, startingMs: 2000 })).toEqual(['broadcasts', undefined]);
  });

  it('is not awaited if the plan has no time for it', () => {
    expect(decide(2000, { quiescence: missing.quiescence })).toBeUndefined();
  });

  it('restarts the deadline once the members agree and the bounds are over, whatever else is awaited', () => {
    expect([
      decide(999, missing),
      decide(2000, { ...missing, steadyPolls: 1 }),
      decide(2000, missing),
      decide(2000, { ...missing, silentSinceMs: [0] }),
    ]).toEqual([
      { reason: 'bounds', restartsDeadline: false },
      { reason: 'agreement', restartsDeadline: false },
      { reason: 'broadcasts', restartsDeadline: true },
      { reason: 'response', restartsDeadline: true },
    ]);
  });
});

it.each([
  ['retention', 'isGhostPending'],
  ['restart', 'isRestartPending'],
])('waits for %s past the deadline, until its own time is over', (reason, question) => {
  const quiescence = { [question]: (nowNs: number) => nowNs < (HEALED_AT_MS + 60_000) * 1e6 };
  expect(reasonsAt([59_999, 60_000], { quiescence })).toEqual([reason, undefined]);
});
