import { expect, it } from 'vitest';
import { waitedAlike, waitFloorMs } from './wait-floor.ts';

const waiting = (fraction: number, maxMs = 0) => Array(10).fill({ cpuWait: { fraction, maxMs } });

it.each([
  ['detection_ms.p50', 0.004, 50, 8],
  ['detection_ms.p99', 0.004, 9, 18],
  ['detection_ms.p99', 0.004, 10, 120],
  ['operation_ms.p99', 0.004, 10, 20],
  ['detection_ms.never_share', 0.5, 50, 0],
  ['lost_keys', 0.5, 50, 0],
])('%s, with a wait of %d and at most %i ms, may be %i ms longer', (name, fraction, maxMs, floorMs) => {
  expect(waitFloorMs(name, waiting(fraction, maxMs), [{}])).toBe(floorMs);
  expect(waitFloorMs(name, waiting(fraction, maxMs), waiting(0.6, 60))).toBe(0);
});

it('pairs waited alike unless one side always waited longer', () => {
  const [low, high] = [waiting(0.01), waiting(0.3)];
  const alike = (before: typeof low, after: typeof low, pairs = 10) => waitedAlike({ before, after, pairs });
  expect([alike(low, low), alike(low, high), alike(high, low), alike(low, low, 0)]).toEqual([
    true,
    false,
    false,
    false,
  ]);
});
