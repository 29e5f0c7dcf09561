import { expect, it } from 'vitest';
import { createTimeline } from '../timeline.ts';
import { history, MS } from './timeline.testkit.ts';

/** What happens in each of five seconds, on two cores. */
interface Second {
  /** The CPU time of each member. */
  readonly usedMs: readonly number[];
  /** The wait of n1's longest-waiting thread. */
  readonly waitMs: number;
  readonly busyMs?: number;
  readonly controller?: { readonly lateMs: number; readonly queuedMs: number };
}

function timelineOf({ usedMs, waitMs, busyMs, controller: { lateMs, queuedMs } = { lateMs: 0, queuedMs: 0 } }: Second) {
  const timeline = createTimeline(history().plan, { marginMs: 0, hasDriver: true });
  const idle = { life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000, lateMs: 0 };
  // No sample follows the last second, as at the end of a run.
  for (let second = 0; second < 5; second++) {
    const [since, time] = [second * 1e9, (second + 1) * 1e9];
    for (const [index, ms] of usedMs.entries())
      timeline.line({
        type: 'usage',
        time: since,
        member: `n${index + 1}`,
        life: 1,
        boot: 1,
        cpuMs: 9000 + second * ms,
      });
    timeline.line({ type: 'traffic', member: 'n1', since, time, ...idle, programLateMs: waitMs });
    timeline.line({ type: 'lateness', since, time, lateMs, cpu: busyMs ? { cores: 2, busyMs, queuedMs } : undefined });
  }
  return timeline;
}

const HEAVY = { usedMs: [700, 700], waitMs: 0, busyMs: 1400 };

it.each<[string, Second, excusedMs: number, isOwn: boolean]>([
  ['a member spins on six threads', { usedMs: [2000, 0], waitMs: 670, busyMs: 2000 }, 0, true],
  ['it does so beside two busy loops', { usedMs: [700, 0], waitMs: 900, busyMs: 2000 }, 130, true],
  ['another member takes the CPUs', { usedMs: [10, 1990], waitMs: 800, busyMs: 2000 }, 0, true],
  ['another job takes them', { usedMs: [10, 10], waitMs: 810, busyMs: 2000 }, 792, false],
  ['another job starves busy members', { usedMs: [100, 100], waitMs: 900, busyMs: 2000 }, 720, false],
  ['the controller waits for the members', { ...HEAVY, controller: { lateMs: 300, queuedMs: 320 } }, 0, true],
  ['the machine pauses', { ...HEAVY, controller: { lateMs: 300, queuedMs: 0 } }, 300, false],
  ['seven members share the CPUs', { usedMs: Array(7).fill(280), waitMs: 720, busyMs: 1960 }, 0, true],
  ['eight do, which are too many', { usedMs: Array(8).fill(250), waitMs: 750, busyMs: 2000 }, 500, true],
  ['one of eight spins', { usedMs: [1930, ...Array(7).fill(10)], waitMs: 670, busyMs: 2000 }, 0, true],
  ["the history lacks the host's use", { usedMs: [2000, 0], waitMs: 670 }, 670, false],
])('what is excused each second if %s', (_, second, excusedMs, isOwn) => {
  const { stalls, host } = timelineOf(second);
  expect(stalls.lost(0, 5e9) / 5 / MS).toBeCloseTo(excusedMs);
  expect(host.load().contention !== undefined).toBe(isOwn);
});

it("the members' own waits are reported, and do not raise the noise that a comparison allows for", () => {
  expect(timelineOf({ usedMs: [1500, 100], waitMs: 670, busyMs: 1700 }).host.load()).toMatchObject({
    contention: { cores: 2, usedCores: 1.6, wait: 0.67 },
    cpuWait: { fraction: 0, maxMs: 0 },
  });
});
