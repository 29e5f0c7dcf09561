import { expect, it } from 'vitest';
import { Distribution } from '../../domain/facts/metrics/distribution.ts';
import { highlightsOf } from './highlights.ts';
import { latencyRows } from './latency.ts';
import { sampledPercentiles, storedPercentiles } from './percentiles.ts';

/** 1 to 80 ms, and 20 samples that had not completed after 500 ms. */
function censored() {
  const distribution = new Distribution();
  for (let ms = 1; ms <= 80; ms++) distribution.record(ms);
  distribution.recordBetween(500, Number.POSITIVE_INFINITY, 20);
  return distribution.measurements('broadcast_all_ms', 'ms');
}

it.each([sampledPercentiles, storedPercentiles])('marks exactly the censored percentiles: %o', (percentilesOf) => {
  const points = percentilesOf(censored(), 'broadcast_all_ms');
  for (const { quantile, ms, isCensored } of points) {
    expect(isCensored).toBe(quantile > 0.8);
    expect(Math.abs(ms - (isCensored ? 500 : 100 * quantile))).toBeLessThanOrEqual(0.501);
  }
  expect([points[0]?.ms, points.at(-1)?.quantile]).toEqual([1, 0.995]);
});

it('ranks a latency that never completed above a longer one that did', () => {
  const slow = new Distribution();
  slow.record(9000);
  const { metrics, metricBounds } = censored();
  const latency = latencyRows({ metrics: { ...metrics, operation_ms: slow.metric('ms') }, metricBounds }, []);
  expect(highlightsOf({ latency, bandwidth: [] })[0]).toEqual({
    title: 'longest dissemination',
    value: '> 500 ms',
    detail: 'of 100 samples; 20 of 100 never completed',
  });
});
