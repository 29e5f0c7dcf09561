import { expect, it, onTestFinished, vi } from 'vitest';
import { sharedInterval } from './shared-interval.ts';

it('calls all of one period in the same turn, and ends its timer with the last', () => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const calls: string[] = [];
  const follow = (name: string) => sharedInterval(70, () => calls.push(`${name} ${Date.now()}`));
  const stopFirst = follow('a');
  vi.advanceTimersByTime(100);
  const stopSecond = follow('b');
  vi.advanceTimersByTime(50);
  stopFirst();
  stopFirst();
  vi.advanceTimersByTime(70);
  stopSecond();
  expect([calls, vi.getTimerCount()]).toEqual([['a 70', 'a 140', 'b 140', 'b 210'], 0]);
});
