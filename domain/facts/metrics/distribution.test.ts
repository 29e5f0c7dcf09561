import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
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

/** Has the samples 2, 4 to 6 (twice), and one that never completed in 5. */
function mixed(): Distribution {
  const distribution = new Distribution();
  distribution.recordBetween(2, 2);
  distribution.recordBetween(4, 6, 2);
  distribution.recordBetween(5, Infinity);
  return distribution;
}
const ranksOf = (distribution: Distribution) =>
  Array.from({ length: distribution.count }, (_, index) => distribution.atRank(index + 1)).map(({ low, high }) => [
    low,
    high,
  ]);

it('a statistic has its upper bound as its value, or its lower bound if it reaches a censored sample', () => {
  const tail = [5, null];
  expect(mixed().measurements('t', 'ms')).toStrictEqual({
    metrics: {
      t: { unit: 'ms', count: 4, never: 1, mean: 3.75, min: 2, p50: 6, p90: 5, p95: 5, p99: 5, p999: 5, max: 5 },
    },
    metricBounds: {
      't.mean': [3.75, null],
      't.p50': [4, 6],
      't.p90': tail,
      't.p95': tail,
      't.p99': tail,
      't.p999': tail,
      't.max': tail,
    },
  });
});

it('merging keeps bounded and censored samples, also after a read', () => {
  const sum = mixed();
  expect(ranksOf(sum)).toEqual([
    [2, 2],
    [4, 6],
    [4, 6],
    [5, Infinity],
  ]);
  sum.add(mixed());
  expect(ranksOf(sum)).toEqual(ranksOf(mixed()).flatMap((bounds) => [bounds, bounds]));
});

it('reads the completed samples alone, if there are any', () => {
  const censored = new Distribution();
  censored.recordBetween(5, Infinity);
  expect([mixed().readCompleted('max'), censored.readCompleted('max')]).toEqual([6, undefined]);
});

it('its parts have lower bounds only if some completed sample is not exact', () => {
  const { highs, lows, censored } = mixed().parts();
  expect([highs.at(3), lows?.at(3), censored.at(1)]).toEqual([6, 4, 5]);
  const exact = new Distribution();
  exact.recordBetween(3, 3);
  expect(exact.parts().lows).toBeUndefined();
  expect(exact.metric('ms')).not.toHaveProperty('never');
});

it('a percentile is the sample at the nearest rank', () => {
  const distribution = new Distribution();
  for (let value = 1; value <= 100; value++) distribution.record(value);
  expect(distribution.metric('ms')).toMatchObject({ min: 1, p50: 50.5, p90: 90, p95: 95, p99: 99, p999: 100 });
});

it('exports only distributions that this process measured', () => {
  const own = mixed().metric('ms');
  expect([...Distribution.exportSamples({ metrics: { own, parsed: { ...own }, number: 3 } }).keys()]).toEqual([own]);
});
