import { expect, test } from 'vitest';
import { describeReading, formatMetric, formatReading } from './format-metric.ts';

const NEVER = Number.POSITIVE_INFINITY;

test.each([
  ['detection_ms.p50', 2906, 2906, '2.91 s'],
  ['swim/detection_ms.p99', 12_000, NEVER, '> 12 s'],
  ['write_outage_ms', 3900, 4100, '3.9-4.1 s'],
  ['write_outage_ms', 900, 1100, '900 ms-1.1 s'],
  ['write_outage_ms', 0, 1100, '0-1.1 s'],
  ['swim.ping/bytes_per_member_second', 2000, 2000, '2 kB/s'],
  ['delivery_ms.count', 1200, 1200, '1,200'],
])('formats %s between %d and %d as %s', (name, low, high, text) => {
  expect(formatReading(name, { low, high })).toBe(text);
});

test('says how many samples never completed', () => {
  expect(describeReading('detection_ms.p50', { low: 12_000, high: NEVER, count: 4, never: 3 })).toBe(
    '> 12 s (3 of 4 never)',
  );
  expect(describeReading('detection_ms.p50', { low: 5, high: 5, count: 4, never: 0 })).toBe('5 ms');
});

test.each([
  ['forming_bytes_per_member', 999, '999 B'],
  ['forming_bytes_per_member', 1000, '1 kB'],
  ['peak_bytes_per_second', 999_000, '999 kB'],
  ['peak_bytes_per_second', 1e6, '1 MB'],
  ['peak_bytes_per_second', 2.5e6, '2.5 MB'],
  ['failed_share', 0.25, '25 %'],
  ['delivery_ms.never_share', 0.25, '25 %'],
  ['redundancy', 2.5, '2.5'],
  ['merge_ms.max', NEVER, 'never'],
  ['merge_ms.max', -NEVER, 'never'],
  ['redundancy', NEVER, 'none'],
])('formats %s of %d as %s', (name, value, text) => {
  expect(formatMetric(name, value)).toBe(text);
});
