import { expect, it } from 'vitest';
import type { MetricSpec } from '../facts/metrics/declaration.ts';
import { meetsThreshold, type Operator, parseSloThreshold, parseThreshold } from './threshold.ts';

it.each<[string, MetricSpec['unit'], number]>([
  ['< 2 min', 'ms', 120_000],
  ['< 2 MiB', 'bytes', 2_097_152],
  ['< 2 MiB/s', 'bytes/s', 2_097_152],
  ['< 120/min', 'messages/s', 2],
  ['< 48/day', '1/h', 2],
  ['< 200MB', 'bytes', 2e8],
  ['< 1.5 GiB', 'bytes', 1_610_612_736],
  ['< 6 MB/min', 'bytes/s', 100_000],
  ['< 30/min', '1/s', 0.5],
  ['< 0.25 cores', 'cores', 0.25],
  ['< 250m', 'cores', 0.25],
  ['< 25%', 'cores', 0.25],
])('"%s" in %s is %d', (text, unit, value) => {
  expect(parseThreshold(text, unit)).toEqual({ operator: '<', value });
});

it('the example in a hint suits the unit', () => {
  expect(parseThreshold('<', 'share')).toEqual({ what: 'no number after the operator', hint: 'write it as "< 0.05"' });
});

it.each<[string, object]>([
  ['< 2 in 4 of 4 runs', { operator: '<', value: 2, runs: 1 }],
  ['< 2 in 0 of 4 runs', { what: 'the number of runs is invalid' }],
  ['< 2 kB in 3 of 4 runs', { what: 'invalid unit kB for a metric in ms' }],
  ['< 2 kB over all runs', { what: 'invalid unit kB for a metric in ms' }],
])('parses "%s" as %j', (text, expected) => {
  expect(parseSloThreshold(text, 'ms')).toMatchObject(expected);
});

it.each<[Operator, number[]]>([
  ['<', [4]],
  ['<=', [4, 5]],
  ['>', [6]],
  ['>=', [5, 6]],
])('%s 5 is met by %j', (operator, expected) => {
  expect([4, 5, 6].filter((measured) => meetsThreshold({ operator, value: 5 }, measured))).toEqual(expected);
});
