import { afterEach, expect, it } from 'vitest';
import { StallMonitor } from './stall-monitor.ts';

/** A fake clock. The monitor's real ticks are too infrequent to interfere. */
const clock = { nowMs: 0, usedMs: 0 };
let current: StallMonitor;

function start(queuedMs: () => number | undefined = () => 0): StallMonitor {
  Object.assign(clock, { nowMs: 0, usedMs: 0 });
  current = new StallMonitor({ now: () => clock.nowMs * 1e6, usedMs: () => clock.usedMs, queuedMs });
  return current;
}

function tick(gapMs: number, usedMs = 0): void {
  clock.nowMs += gapMs;
  clock.usedMs += usedMs;
  current.sample();
}

afterEach(() => current.close());

it('sums the delay of late ticks, and ignores normal timer jitter', () => {
  const monitor = start();
  for (const gapMs of [101, 102, 150, 100, 400, 109]) tick(gapMs);
  expect([monitor.take(), monitor.take()]).toEqual([350, 0]);
});

it('subtracts the CPU time that the process used', () => {
  const monitor = start();
  tick(600, 480);
  tick(600, 500);
  expect(monitor.take()).toBe(20);
});

it.each([
  ['blocks throughout', 500, 0, 0, 0],
  ['spins throughout', 500, 500, 0, 0],
  ['blocks for a part', 200, 0, 0, 300],
  ['spins for a part', 200, 200, 0, 300],
  ['is preempted', 500, 100, 400, 400],
  ['blocks or is preempted, which the system does not tell', 500, 0, undefined, 500],
])('of a tick that is 500 ms late while the subject %s, only the rest counts', (_, ranMs, usedMs, queuedMs, lateMs) => {
  const monitor = start(() => queuedMs && (clock.nowMs === 0 ? 0 : queuedMs));
  monitor.ranSubject(ranMs);
  tick(600, usedMs);
  expect(monitor.take()).toBe(lateMs);
  tick(400);
  expect(monitor.take()).toBe(300);
});

it('counts a stall in the interval in which it ends, even before its tick fires', () => {
  const monitor = start();
  clock.nowMs = 900;
  expect(monitor.take()).toBe(800);
  clock.nowMs = 960;
  expect(monitor.take()).toBe(0);
});

it("subtracts this process's CPU time by default", () => {
  const fromNs = process.hrtime.bigint();
  current = new StallMonitor({ now: () => Number(process.hrtime.bigint()) });
  const before = process.cpuUsage();
  while (process.hrtime.bigint() - fromNs < 300_000_000n);
  const { user, system } = process.cpuUsage(before);
  const lateMs = current.take();
  const elapsedMs = Number(process.hrtime.bigint() - fromNs) / 1e6;
  expect(lateMs).toBeLessThanOrEqual(Math.max(0, elapsedMs - 100 - (user + system) / 1000));
});
