import { expect, it, onTestFinished, vi } from 'vitest';
import { type Computation, computeNow } from '../../util/computation.ts';
import { computeInSlices } from './time-slices.ts';

it.each([
  [computeNow, false],
  [computeInSlices, true],
])('%o lets a timer fire in a long computation: %s', async (compute, expected) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  let hasFired = false;
  setTimeout(() => (hasFired = true));
  function* long(): Computation<boolean> {
    vi.advanceTimersByTime(50);
    yield;
    return hasFired;
  }
  expect(await compute(long())).toBe(expected);
});
