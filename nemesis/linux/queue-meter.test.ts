import { expect, it } from 'vitest';
import { QueueMeter } from './queue-meter.ts';

it.each([
  [0, 1, 0],
  [0, 1.1, 1],
  [100, 5, 0],
  [100, 5.1, 1],
])('counts a packet with a delay of %d ms that is %d ms overdue as %d late', (delayMs, overdueMs, late) => {
  const meter = new QueueMeter(0);
  meter.released(0, delayMs, delayMs + overdueMs);
  expect(meter.take(1000, 0)).toMatchObject({ packets: 1, late });
});

it('counts overlapping waits once, and only the work that was done during them', () => {
  const meter = new QueueMeter(0);
  meter.worked(500);
  meter.released(10, 10, 40);
  meter.released(20, 20, 50);
  meter.worked(503);
  meter.released(100, 100, 110);
  meter.worked(530);
  const times = { intervalMs: 1000, maxLateMs: 30, behindMs: 50, busyMs: 13 };
  expect(meter.take(1000, 7)).toEqual({ packets: 3, late: 3, dropped: 7, ...times });
  expect(meter.take(2000, 7)).toBeUndefined();
  expect(meter.take(2500, 9)).toMatchObject({ intervalMs: 500, packets: 0, dropped: 2 });
});
