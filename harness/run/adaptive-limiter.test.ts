import { expect, it } from 'vitest';
import { AdaptiveLimiter } from './adaptive-limiter.ts';

it.each([
  ['', 3],
  ['x', 2],
  ['xxxx', 1],
  ['xx...', 1],
  ['xx....', 2],
  ['xx.......', 2],
  ['xx........', 3],
  ['x...x...', 1],
  ['........', 3],
])('after the runs "%s" (x is overloaded), a limit of 3 is %i', async (runs, limit) => {
  const limiter = new AdaptiveLimiter(3);
  const isOverload = (result: string): boolean => result === 'x';
  for (const run of runs) expect(await limiter.run(async () => run, isOverload)).toBe(run);
  expect([limiter.limit, limiter.max]).toEqual([limit, 3]);
});

it('runs no more tasks than the limit, and a task that fails frees its slot', async () => {
  const limiter = new AdaptiveLimiter(2);
  const started: (() => void)[] = [];
  const task = () => new Promise((_, reject) => started.push(() => reject(new Error('failed'))));
  for (let i = 0; i < 4; i++) limiter.run(task, () => false).catch(() => undefined);
  expect(started).toHaveLength(2);
  started[0]?.();
  await new Promise((resolve) => setImmediate(resolve));
  expect(started).toHaveLength(3);
});
