import { expect, it, onTestFinished, vi } from 'vitest';
import type { LatenessLine } from '../../../domain/model/history.ts';
import { fakeClock, MS } from '../../run/fakes.testkit.ts';
import { ControllerLateness } from './controller-lateness.ts';

function start() {
  const timers = fakeClock();
  /** `stalledMs` passed without timers. `stallMs` passes at the next reading of the wall clock. */
  const host = { offsetMs: 0, stalledMs: 0, stallMs: 0 };
  const now = (): number => timers.now() + host.stalledMs * MS;
  const wallClock = vi.spyOn(Date, 'now').mockImplementation(() => {
    const wallMs = 1e12 + now() / MS + host.offsetMs;
    host.stalledMs += host.stallMs;
    host.stallMs = 0;
    return wallMs;
  });
  const lines: LatenessLine[] = [];
  const lateness = new ControllerLateness({ now, at: timers.at }, (line) => lines.push(line));
  onTestFinished(() => {
    lateness.close();
    wallClock.mockRestore();
  });
  return { timers, host, lateness, lines };
}

it.each([
  [3_600_000, 3_600_000],
  [-100, -100],
  [99, undefined],
])('a step of the wall clock by %i ms is reported as %s, in its second only', (offsetMs, reported) => {
  const { timers, host, lines } = start();
  timers.runUntil(1500);
  host.offsetMs = offsetMs;
  timers.runUntil(3000);
  expect(lines.map(({ since, time, wallStepMs }) => [since / MS, time / MS, wallStepMs])).toEqual([
    [0, 1000, undefined],
    [1000, 2000, reported],
    [2000, 3000, undefined],
  ]);
});

it('a stall between the readings of the two clocks is no step', () => {
  const { timers, host, lines } = start();
  host.stallMs = 500;
  timers.runUntil(2000);
  expect(lines.map(({ wallStepMs }) => wallStepMs)).toEqual([undefined, undefined]);
});

it('an overdue line is written once, before its timer fires, and the last one on request', () => {
  const { timers, host, lateness, lines } = start();
  lateness.reportIfDue();
  host.stalledMs = 5000;
  lateness.reportIfDue();
  lateness.reportIfDue();
  timers.runUntil(200);
  lateness.reportNow();
  expect(lines.map(({ since, time }) => [since / MS, time / MS])).toEqual([
    [0, 5000],
    [5000, 5200],
  ]);
});
