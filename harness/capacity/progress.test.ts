import { expect, onTestFinished, test, vi } from 'vitest';
import { Progress } from './progress.ts';

test('repeats the line of a run with the time left, until the run ends', () => {
  vi.useFakeTimers({ toFake: ['performance', 'setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const progress = new Progress((line) => lines.push(line));
  progress.start({ members: 6 }, 1, performance.now() + 290_000);
  vi.advanceTimersByTime(70_000);
  progress.end();
  vi.advanceTimersByTime(120_000);
  expect(lines).toEqual([5, 4].map((minutes) => `run 1 of about 1: 6 members; at most ${minutes} min left`));
});
