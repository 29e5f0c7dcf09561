import { inflateSync } from 'node:zlib';
import { build, type Histogram, HistogramLogReader } from 'hdr-histogram-js';
import { expect, it } from 'vitest';
import { Distribution } from '../../../domain/facts/metrics/distribution.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { PooledMetrics } from '../../../domain/slo/pooled.ts';
import { histogramLog } from './histogram-log.ts';

/** Adds up a log's intervals by tag, with the decoder of hdr-histogram-js. */
function readLog(text: string): Map<string, Histogram> {
  const reader = new HistogramLogReader(text);
  const byTag = new Map<string, Histogram>();
  for (let next = reader.nextIntervalHistogram(); next !== null; next = reader.nextIntervalHistogram()) {
    const sum = byTag.get(next.tag) ?? build({ numberOfSignificantValueDigits: 4 });
    sum.add(next);
    byTag.set(next.tag, sum);
  }
  return byTag;
}

it('the logs of small and large runs add up to the pooled metric', () => {
  const runs = [7, 500, 30_000].map((count) => {
    const distribution = new Distribution();
    for (let index = 0; index < count; index++) distribution.record(((index * 7919) % count) ** 1.3 / 3);
    return distribution.measurements('rumor/delivery_ms', 'ms');
  });
  const pooled = new PooledMetrics();
  for (const run of runs) pooled.add(run);
  const read = (statistic: string): number => readMetric(pooled.end(), `rumor/delivery_ms.${statistic}`)?.value ?? 0;
  const sum = readLog(runs.map(({ metrics }) => histogramLog(metrics, 20_000)).join('')).get('rumor/delivery_ms');
  expect(sum?.totalCount).toBe(30_507);
  for (const [statistic, percentile] of Object.entries({ p50: 50, p90: 90, p99: 99, max: 100 })) {
    expect((sum?.getValueAtPercentile(percentile) ?? 0) / 1000 / read(statistic)).toBeCloseTo(1, 3);
  }
});

it('keeps lower bounds and samples that never completed under tags of their own', () => {
  const distribution = new Distribution();
  distribution.record(0);
  distribution.recordBetween(2, 3, 200);
  distribution.recordBetween(12, Number.POSITIVE_INFINITY, 3);
  const log = readLog(histogramLog({ merge_ms: distribution.metric('ms'), redundancy: 2 }, 1000));
  expect([...log].map(([tag, each]) => [tag, each.totalCount, each.getValueAtPercentile(100)])).toEqual([
    ['merge_ms', 201, 3000],
    ['merge_ms.low', 201, 2000],
    ['merge_ms.never', 3, 12_000],
  ]);
});

it('an interval has its length in seconds, its maximum, and the V2 encoding', () => {
  const distribution = new Distribution();
  // In thousandths: 64 samples of 0, one of 1 and one of 5.
  distribution.recordBetween(0, 0, 64);
  for (const value of [0.001, 0.005]) distribution.record(value);
  const rows = histogramLog({ merge_ms: distribution.metric('ms') }, 2500)
    .trimEnd()
    .split('\n')
    .slice(4);
  const [tag, start, length, max, encoded = ''] = rows[0]?.split(',') ?? [];
  expect([tag, start, length, max]).toEqual(['Tag=merge_ms', '0.000', '2.500', '0.005']);
  const envelope = Buffer.from(encoded, 'base64');
  expect([envelope.readUInt32BE(0), envelope.readUInt32BE(4)]).toEqual([0x1c84_9314, envelope.length - 8]);
  const payload = inflateSync(envelope.subarray(8));
  expect([payload.readUInt32BE(0), payload.readUInt32BE(4)]).toEqual([0x1c84_9313, 5]);
  expect([payload.readBigUInt64BE(16), payload.readBigUInt64BE(24), payload.readDoubleBE(32)]).toEqual([1n, 10n, 1]);
  // ZigZag: 64 is 128 in two bytes, 1 is 2, and three empty buckets are 5.
  expect([...payload.subarray(40)]).toEqual([0x80, 1, 2, 5, 2]);
});
