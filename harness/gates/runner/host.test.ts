import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { advanceUntilSettled } from '../../util/fake-timers.testkit.ts';
import { Host } from './host.ts';
import { runSchedule } from './schedule.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setTimeout', 'clearTimeout', 'setImmediate'] }));
afterEach(() => void vi.useRealTimers());

/**
 * Runs one schedule for each limit. Returns the most runs that each saw at once, and how many were under way when it
 * settled.
 */
async function share(limits: readonly number[], failing?: number, started?: number[]) {
  const host = new Host();
  const peaks = limits.map(() => 0);
  const running: number[] = [];
  const settled = limits.map((limit, arm) => {
    const schedule = runSchedule({
      host,
      arms: [arm],
      rounds: [1, 2, 3],
      runMs: started ? arm : 0,
      deadlineMs: Number.POSITIVE_INFINITY,
      signal: new AbortController().signal,
      concurrencyOf: () => limit,
      hasRoom: () => true,
      reuse: () => undefined,
      async run() {
        if (arm === failing) throw new Error('failed');
        running.push(arm);
        started?.push(arm);
        for (const each of running) peaks[each] = Math.max(peaks[each] ?? 0, running.length);
        await new Promise((resolve) => setTimeout(resolve, 1000 * (arm + 1)));
        running.splice(running.indexOf(arm), 1);
        return { isOverloaded: false, isConclusive: false };
      },
      onRound: () => undefined,
      log: () => undefined,
    });
    const ended = host.afterAll(schedule).catch((error: Error) => error.message);
    return ended.then((reason) => `${reason} ${running.length}`);
  });
  return { peaks, ended: await advanceUntilSettled(Promise.all(settled)) };
}

it('applies one limit to all experiments, and ends them together', async () => {
  expect(await share([4, 4])).toEqual({ peaks: [4, 4], ended: ['all 0', 'all 0'] });
});

it('keeps every other run away from one that must be alone', async () => {
  expect((await share([9, 1, 9])).peaks).toEqual([6, 1, 6]);
  expect((await share([1, 9])).peaks).toEqual([1, 3]);
});

it('lets the others finish if one fails', async () => {
  expect((await share([4, 4], 0)).ended).toEqual(['failed 0', 'all 0']);
});

it('starts the longest of the waiting runs first', async () => {
  const started: number[] = [];
  await share([1, 1, 1], undefined, started);
  expect(started).toEqual([0, 2, 2, 2, 1, 1, 1, 0, 0]);
});
