import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { searchLoop } from './search-loop.ts';

it('starts a job whenever a lane is free, and waits for the last', async () => {
  const jobs: PromiseWithResolvers<void>[] = [];
  const startNext = () => (jobs.length < 3 ? jobs[jobs.push(Promise.withResolvers()) - 1]?.promise : undefined);
  let isOver = false;
  const loop = searchLoop(2, startNext).then(() => (isOver = true));
  expect(jobs).toHaveLength(2);
  jobs[1]?.resolve();
  await setImmediate();
  expect(jobs).toHaveLength(3);
  jobs[2]?.resolve();
  await setImmediate();
  expect(isOver).toBe(false);
  jobs[0]?.resolve();
  await loop;
});

it('ends at an interrupt without waiting for its jobs, and starts no other', async () => {
  const controller = new AbortController();
  const job = Promise.withResolvers<void>();
  let started = 0;
  const startNext = () => {
    started++;
    return job.promise;
  };
  const loop = searchLoop(2, startNext, controller.signal);
  controller.abort();
  await loop;
  job.resolve();
  await searchLoop(2, startNext, controller.signal);
  await setImmediate();
  expect(started).toBe(2);
});

it('rejects with the error of a job', async () => {
  await expect(searchLoop(2, () => Promise.reject(new Error('no cluster')))).rejects.toThrow('no cluster');
});
