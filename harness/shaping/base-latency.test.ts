import { expect, test } from 'vitest';
import type { BaseLink } from '../../domain/model/plan.ts';
import { baseDelays, maxBaseLatencyMs } from '../../domain/model/plans/base-links.ts';
import { BaseLatency } from './base-latency.ts';

const LINKS: readonly BaseLink[] = [
  { from: ['a', 'b'], to: ['c'], latencyMs: 40, jitterMs: 10 },
  { from: ['a'], to: ['b', 'c'], latencyMs: 5, jitterMs: 0 },
];

test("a link's latency is the sum over its blocks, with uniform jitter, in one direction only", () => {
  const base = new BaseLatency('s', LINKS);
  const samples = Array.from({ length: 5000 }, (_, i) => base.sampleNs('a', 'c', i) / 1e6);
  expect(Math.min(...samples)).toBeGreaterThanOrEqual(45);
  expect(Math.max(...samples)).toBeLessThan(55);
  const mean = samples.reduce((sum, ms) => sum + ms, 0) / samples.length;
  expect(Math.abs(mean - 50)).toBeLessThan(0.3);
  expect(base.sampleNs('a', 'b', 7)).toBe(5e6);
  expect(base.sampleNs('c', 'a', 7)).toBe(0);
  expect(new BaseLatency('s', undefined).sampleNs('a', 'c', 0)).toBe(0);
});

test('a sample depends only on the seed, the link and the datagram index', () => {
  const one = new BaseLatency('s', LINKS);
  const other = new BaseLatency('s', LINKS, false);
  other.sampleNs('b', 'c', 3);
  expect(one.sampleNs('a', 'c', 9)).toBe(other.sampleNs('a', 'c', 9));
  expect(one.sampleNs('a', 'c', 9)).not.toBe(one.sampleNs('b', 'c', 9));
  expect(one.sampleNs('a', 'c', 9)).not.toBe(new BaseLatency('t', LINKS).sampleNs('a', 'c', 9));
});

test('bounds and measurements use the same latencies', () => {
  const network = { latencyMs: 1, jitterMs: 0, links: LINKS };
  const members = ['a', 'b', 'c'].map((name) => ({ name, startAtMs: 0 }));
  expect(baseDelays({ network })('a', 'c')).toEqual({ meanMs: 50, maxMs: 55 });
  expect(baseDelays({ network })('c', 'a')).toEqual({ meanMs: 0, maxMs: 0 });
  expect(maxBaseLatencyMs({ network, members })).toBe(55);
  expect(maxBaseLatencyMs({ network: { latencyMs: 1, jitterMs: 0 }, members })).toBe(0);
});
