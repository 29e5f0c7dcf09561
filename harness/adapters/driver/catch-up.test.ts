import { expect, onTestFinished, test, vi } from 'vitest';
import { advanceUntilSettled } from '../../../util/fake-timers.testkit.ts';
import { awaitCatchUp } from './catch-up.ts';
import { preloadValueOf } from './preload.ts';

/** A read takes 2 ms, and the member is stopped after 10 s. */
async function timed(arrivalMs: (index: number) => number) {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const read = async (key: string) => {
    await new Promise((resolve) => setTimeout(resolve, 2));
    return Date.now() >= arrivalMs(Number(key.replace('preload', ''))) ? preloadValueOf(key) : 'other';
  };
  const result = awaitCatchUp(1000, { read, now: Date.now, isStopped: () => Date.now() > 10_000 });
  return advanceUntilSettled(result);
}

test.each<[string, (index: number) => number]>([
  ['all at once', () => 3000],
  ['in order', (index) => 3 * (index + 1)],
  ['but for one straggler', (index) => (index === 7 ? 3000 : 0)],
])('brackets the arrival of the last key, if keys come %s', async (_, arrivalMs) => {
  expect(await timed(arrivalMs)).toMatchObject({
    after: expect.toSatisfy((ms) => ms > 2880 && ms <= 3000),
    by: expect.toSatisfy((ms) => ms >= 3000 && ms < 3120),
  });
});

test('reports nothing if one key never gets its value', async () => {
  expect(await timed((index) => (index === 7 ? Infinity : 0))).toBeUndefined();
});
