import { expect, test } from 'vitest';
import { Distribution } from '../../../../domain/facts/metrics/distribution.ts';
import type { Recording } from '../recording.ts';
import { membershipMetrics } from './whole-run.ts';

test('shows a crash that some never detected as a lower bound', () => {
  const samples = new Distribution();
  samples.record(2900);
  samples.recordBetween(12_000, Number.POSITIVE_INFINITY, 3);
  const run = { analysis: samples.measurements('detection_ms', 'ms'), curves: [[0]], maxCount: 5 };
  expect(membershipMetrics(run as unknown as Recording)).toContainEqual([
    'Failure detection, max',
    '> 12 s (3 of 4 never)',
  ]);
});
