import { expect, it } from 'vitest';
import { METRICS, metricSpec } from './catalogue.ts';
import type { MetricSpec } from './declaration.ts';
import { AMOUNT_SPECS } from './declarations/amounts.ts';

const namesWhere = (matches: (spec: MetricSpec) => unknown): string[] =>
  METRICS.filter(matches).map(({ name }) => name);

it('every part of a declaration is a complete text', () => {
  const isText = (text: unknown): boolean => typeof text === 'string' && !/^$|NaN|undefined|\[object/.test(text);
  const textsOf = ({ title, doc, sample, resolution, clock }: MetricSpec) => [
    title,
    doc,
    sample,
    resolution.text,
    ...Object.values(clock ?? {}),
  ];
  expect(namesWhere((spec) => !textsOf(spec).every(isText))).toEqual([]);
});

it('a higher value is better only for fractions of successes', () => {
  const names = namesWhere(({ compared }) => compared?.some(({ isBetterWhenHigher }) => isBetterWhenHigher));
  expect(names).toEqual(['broadcasts_complete_share', 'running_ok_share']);
});

it('a baseline may lack only the metrics that earlier versions did not measure for every subject', () => {
  const names = namesWhere(({ compared }) => compared?.every(({ mayLackBaseline }) => mayLackBaseline));
  const resources = namesWhere(({ resource }) => resource);
  expect(names).toEqual([
    'write_all_ms',
    'running_ok_share',
    'settled_messages_per_member_second',
    'cross_region_bytes_per_member_second',
    ...resources,
  ]);
});

it('the amounts of keys, deliveries and reads are about data', () => {
  expect(namesWhere(({ name }) => AMOUNT_SPECS.get(name)?.isData)).toEqual([
    'lost_keys',
    'unreadable_keys',
    'diverged_keys',
    'missed_deliveries',
    'missed_while_down',
    'duplicate_deliveries',
    'stale_reads',
  ]);
});

it('an amount names the operations that it needs, if any', () => {
  expect(metricSpec('stale_reads')?.operations).toEqual(['read']);
  expect(metricSpec('failed_starts')).not.toHaveProperty('operations');
});

it('of the rates of traffic, only the payload sent is compared, and has a scope for kinds of message', () => {
  expect(namesWhere(({ unit, resource, compared }) => unit === 'bytes/s' && !resource && compared)).toEqual([
    'bytes_per_member_second',
    'peak_bytes_per_second',
    'cross_region_bytes_per_member_second',
  ]);
  expect(namesWhere(({ unit, scopes }) => unit === 'bytes/s' && scopes.includes('kind'))).toEqual([
    'bytes_per_member_second',
  ]);
});

it('only fractions of the members are timed approximately in large clusters', () => {
  expect(namesWhere(({ resolution }) => resolution.text.includes('above 256 members'))).toEqual([
    'write_p50_ms',
    'write_p95_ms',
  ]);
});
