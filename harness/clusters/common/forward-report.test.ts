import { expect, it } from 'vitest';
import { impossibleTime } from './forward-report.ts';

it.each([
  [-23, true],
  [-0.001, false],
  [4, false],
  [10.001, false],
  [13, true],
])('an event at %d s that arrives at 10 s is an error of the harness: %s', (seconds, isError) => {
  expect(impossibleTime('n1', { type: 'up', time: seconds * 1e9 }, 10e9)?.exitCode).toBe(isError ? 69 : undefined);
});
