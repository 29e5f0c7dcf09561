import { expect, it } from 'vitest';
import type { PlannedFault } from '../../../../nemesis/registry.ts';
import { hadClockAhead } from './search-runner.ts';

it('does not reuse a cluster whose clocks were ahead, since its data may have future timestamps', () => {
  const skew = (skewMs: number): PlannedFault => {
    return { id: 'c', type: 'clock-skew', targets: ['n1'], skewMs, atMs: 1000, untilMs: 2000 };
  };
  const loss: PlannedFault = { id: 'l', type: 'loss', links: 'all', probability: 0.1, atMs: 0, untilMs: 10 };
  expect(hadClockAhead({ faults: [loss, skew(5000)] })).toBe(true);
  expect(hadClockAhead({ faults: [loss, skew(-5000)] })).toBe(false);
});
