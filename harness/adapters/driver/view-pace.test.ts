import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ViewPace } from './view-pace.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Returns when each member was read, in ms since a fault began. `events` gets the pace at that moment. */
function readsOf({ members = 6, boundMs = 60_000, isSettled = false, events = (_: ViewPace): unknown => undefined }) {
  const pace = new ViewPace(boundMs, () => isSettled);
  const startMs = performance.now();
  const reads = Array.from({ length: members }, () => [0]);
  const wait = (own: number[]): unknown =>
    pace.wait(() => {
      own.push(performance.now() - startMs);
      setTimeout(() => wait(own), 1);
    });
  reads.forEach(wait);
  pace.disturbed();
  events(pace);
  vi.advanceTimersByTime(20_000);
  pace.stop();
  vi.clearAllTimers();
  return reads;
}

/** The longest time until the next read, of those that follow a read in the interval. */
const longestGap = (times: readonly number[], fromMs: number, untilMs: number): number =>
  Math.max(...times.slice(1).flatMap((ms, at) => (ms > fromMs && ms <= untilMs ? ms - (times[at] ?? 0) : [])));

it('sees a change at any member within 100 ms or a twelfth of the time since the fault, and within half a second', async () => {
  const property = fc.property(fc.integer({ min: 1, max: 23 }), (members) => {
    for (const own of readsOf({ members }))
      for (const [at, ms] of own.slice(1).entries())
        expect(ms - (own[at] ?? 0)).toBeLessThanOrEqual(Math.max(100, Math.min(500, ms / 12)));
  });
  await fc.assert(property, { seed: 1, numRuns: 20 });
});

it('reads a quiet cluster a fifth as often, and some member in every tick', () => {
  const late = readsOf({}).flatMap((own) => own.filter((ms) => ms > 10_000));
  expect(late.length).toBeLessThanOrEqual(6 * 21);
  expect(new Set(late).size).toBe(100);
});

it.each([
  ['a change of a view', 'changed', 600],
  ['a change of the faults', 'disturbed', 2000],
] as const)('reads all members at once after %s, and then in every tick', (_, event, forMs) => {
  const reads = readsOf({ events: (pace) => setTimeout(() => pace[event](), 10_050) });
  expect(reads.map((own) => [own.includes(10_050), longestGap(own, 10_050, 10_000 + forMs)])).toEqual(
    Array(6).fill([true, 100]),
  );
});

it.each([
  [false, 100],
  [true, 500],
])('reads in every tick once a bound may expire, unless nothing is pending (%s)', (isSettled, gapMs) => {
  const [own = []] = readsOf({ boundMs: 8000, isSettled });
  expect([longestGap(own, 6000, 7000), longestGap(own, 7500, 20_000)]).toEqual([500, gapMs]);
});
