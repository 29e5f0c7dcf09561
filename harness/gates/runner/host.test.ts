import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { advanceUntilSettled } from '../../../util/fake-timers.testkit.ts';
import { Admission } from './admission.ts';
import { Host } from './host.ts';
import { runSchedule } from './schedule.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setTimeout', 'clearTimeout', 'setImmediate'] }));
afterEach(() => void vi.useRealTimers());

/** Runs one schedule for each limit. Returns the most runs that each saw at once, and how each ended. */
async function share(limits: readonly number[], failing?: number) {
  const host = new Host();
  const peaks = limits.map(() => 0);
  const running: number[] = [];
  const settled = limits.map((limit, arm) => {
    const schedule = runSchedule({
      host,
      arms: [arm],
      rounds: [1, 2, 3],
      deadlineMs: Number.POSITIVE_INFINITY,
      signal: new AbortController().signal,
      concurrencyOf: () => limit,
      hasRoom: () => true,
      reuse: () => undefined,
      async run() {
        if (arm === failing) throw new Error('failed');
        running.push(arm);
        for (const each of running) peaks[each] = Math.max(peaks[each] ?? 0, running.length);
        await new Promise((resolve) => setTimeout(resolve, 1000 * (arm + 1)));
        running.splice(running.indexOf(arm), 1);
        return { isOverloaded: false, isConclusive: false };
      },
      onRound: () => undefined,
      log: () => undefined,
    });
    return schedule.catch((error: Error) => error.message);
  });
  return { peaks, ended: await advanceUntilSettled(Promise.all(settled)) };
}

it('applies one limit to all experiments', async () => {
  expect(await share([4, 4])).toEqual({ peaks: [4, 4], ended: ['all', 'all'] });
});

it('keeps every other run away from one that must be alone', async () => {
  expect((await share([9, 1, 9])).peaks).toEqual([6, 1, 6]);
  expect((await share([1, 9])).peaks).toEqual([1, 3]);
});

it('lets the others finish if one fails', async () => {
  expect((await share([4, 4], 0)).ended).toEqual(['failed', 'all']);
});

it('admits runs within every limit, and none while a repetition waits', () => {
  const host = new Host();
  vi.spyOn(host.admission, 'hasRoom').mockReturnValue(true);
  expect(host.admits(2, 1)).toBe(true);
  host.running.set({}, 3);
  host.remaining.set(host, 1);
  expect([host.admits(2, 9), host.admits(3, 9), host.admits(2, 2)]).toEqual([true, false, false]);
  host.remaining.set(host, 2);
  expect(host.admits(1, 9)).toBe(false);
});

it.each([
  [0, [2, 3, 3, 4, 4]],
  [300, [2, 2, 2, 2, 2]],
])('raises a limit that holds runs back while they wait %d ms a second, before any has ended', (lateMs, expected) => {
  const host = new Host(new Admission(() => ({ cpuBusy: 0.1, eventLoopBusy: 0.1, freeMemory: 0.9 })));
  const cluster = host.admission.watch();
  host.limit = 2;
  for (const run of [1, 2]) host.running.set({ run }, 9);
  const whileStarting = host.limitFor(2);
  const later = [3000, 1000, 2000, 3000].map((ms) => {
    vi.advanceTimersByTime(ms);
    cluster.line({ type: 'lateness', since: 0, time: 1e9, lateMs });
    return host.limitFor(2);
  });
  expect([whileStarting, ...later]).toEqual(expected);
});
