import { expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import { Distribution } from './distribution.ts';

const PERCENTILES = { p50: 50, p90: 90, p95: 95, p99: 99, p999: 99.9 } as const;

it('percentiles are exact for small samples and to four digits for large ones; merging is lossless', () => {
  const random = split('distribution');
  for (const count of [1, 2, 7, 120, 1500, 9_000, 30_000]) {
    const largest = 10 ** (1 + 9 * random.next());
    const values = Array.from({ length: count }, () => Math.floor(largest * random.next() ** 3));
    const combined = new Distribution();
    const parts = [new Distribution(), new Distribution()];
    values.forEach((us, at) => {
      combined.record(us / 1000);
      parts[at % 3 === 0 ? 1 : 0]?.record(us / 1000);
    });
    const sum = new Distribution();
    for (const part of parts) if (part.count > 0) sum.add(part);
    const sorted = [...values].sort((a, b) => a - b);
    const metric = combined.metric('ms');
    for (const [name, percentile] of Object.entries(PERCENTILES) as [keyof typeof PERCENTILES, number][]) {
      const at = Math.ceil((percentile * count) / 100) - 1;
      // The median of an even number of values is the mean of the middle two.
      const isBetween = name === 'p50' && count % 2 === 0 && count <= 10_000;
      const expected = ((sorted[at] ?? 0) + (sorted[isBetween ? at + 1 : at] ?? 0)) / 2 / 1000;
      if (count <= 10_000) expect(metric[name]).toBeCloseTo(expected, 9);
      expect(Math.abs(metric[name] - expected)).toBeLessThanOrEqual(expected / 1e4 + 0.001);
    }
    expect(sum.metric('ms')).toEqual(metric);
  }
});

it.each([7, 30_000])('%i samples are the same after a transfer to another thread', (count) => {
  const random = split('transfer');
  const original = new Distribution();
  for (let index = 0; index < count; index++) original.record(1e5 * random.next());
  original.recordBetween(10, 20, 2);
  original.recordBetween(30, Number.POSITIVE_INFINITY);
  const sent = original.metric('ms');
  const { metric, samples } = structuredClone({
    metric: sent,
    samples: Distribution.exportSamples({ metrics: { sent } }),
  });
  Distribution.importSamples(samples);
  expect(Distribution.of(metric)?.measurements('x', 'ms')).toEqual(original.measurements('x', 'ms'));
});
