import { expect, it } from 'vitest';
import type { SloInput } from '../model/verdict.ts';
import { loadMargin } from './load-margin.ts';
import type { Slo } from './slo-file.ts';

const run: SloInput = {
  isOverloaded: true,
  cpuWait: { fraction: 0.2, maxMs: 1000 },
  metrics: { operations_ok: 90, operations_ok_share: 0.9 },
  amounts: { stale_reads: [30, 50] },
};
const sloOf = (name: string, unit: string, statistic?: string) =>
  ({ metric: name, spec: { name, unit }, statistic }) as unknown as Slo;

it.each([
  ['detection_ms', 'ms', 3000, 1000, 3600],
  ['detection_ms', 'ms', 500, 0, 600],
  ['bytes', 'bytes/s', 100, 80, 125],
  ['peak_messages', 'messages/s', 100, 40, 125],
  ['failed_stops', 'count', 7, 0, 7],
  ['stale_reads', 'count', 30, 20, 30],
  ['operations_fail', 'count', 30, 30, 30],
  ['failed_share', 'share', 0.5, 0.3, 0.5],
  ['failed_share', 'share', 0.1, 0, 0.1],
  ['operations_ok', 'count', 50, 50, 70],
  ['operations_ok', 'count', 90, 90, 100],
  ['running_ok', 'count', 90, 90, 90],
])('%s in %s: %d on an overloaded host could be %d to %d', (name, unit, value, low, high) => {
  const margin = loadMargin(sloOf(name, unit), run);
  expect(margin?.low(value)).toBeCloseTo(low);
  expect(margin?.high(value)).toBeCloseTo(high);
});

it('has no margin on an idle host, or for what load does not distort', () => {
  expect(loadMargin(sloOf('detection_ms', 'ms'), { metrics: {} })).toBeUndefined();
  expect(loadMargin(sloOf('detection_ms', 'ms', 'count'), run)).toBeUndefined();
  expect(loadMargin(sloOf('lost_keys', 'count'), run)).toBeUndefined();
});

it('assumes the worst if the CPU wait was not measured', () => {
  const margin = loadMargin(sloOf('detection_ms', 'ms'), { metrics: {}, isOverloaded: true });
  expect([margin?.low(1e6), margin?.high(100)]).toEqual([0, 199]);
});
