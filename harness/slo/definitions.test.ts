import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { METRICS } from '../facts/metrics/catalogue.ts';
import { CHANGED_IN, DEFINITIONS, isComparable, isEstimatedTraffic, mixesParts } from './definitions.ts';

test('a stored value is comparable only if its definition is known to be the same', () => {
  const revisions = [undefined, DEFINITIONS, DEFINITIONS + 1];
  expect(revisions.map((revision) => isComparable('delivery_ms.p99', revision))).toEqual([false, true, false]);
  expect(revisions.map((revision) => isComparable('usefulness.p50', revision))).toEqual([true, true, false]);
  expect(['detection_ms.max', 'write_outage_ms'].map((name) => isComparable(name, 2))).toEqual([false, true]);
  expect(['convergence_ms.max', 'recovery_ms.max', 'merge_ms.max'].filter((name) => isComparable(name, 4))).toEqual([]);
  const names = ['detection_ms.max', 'return_ms.max', 'delivery_ms.never_share', 'missed_deliveries'];
  expect(names.filter((name) => isComparable(name, 3))).toEqual(['detection_ms.max']);
});

test('stored traffic is an estimate only in a run whose mean bandwidth has bounds', () => {
  const names = ['bytes_per_member_second', 'peak_bytes_per_second', 'messages_per_operation', 'merge_ms.max'];
  const estimated = (bounded: string) =>
    names.filter((name) => isEstimatedTraffic(name, { figures: {}, bounds: { [bounded]: [200, 14_000] } }));
  expect(estimated('bytes_per_member_second')).toEqual(names.slice(0, 3));
  expect(estimated('peak_bytes_per_second')).toEqual([]);
});

test('the upgrade notes list every metric whose definition has changed', () => {
  const notes = readFileSync(new URL('../../docs/upgrading.md', import.meta.url), 'utf8');
  const listed = METRICS.filter(({ name }) => notes.includes(`\`${name}\``));
  const later = [...CHANGED_IN.values()].flat();
  expect(listed).toEqual(METRICS.filter(({ name, changed }) => changed !== undefined || later.includes(name)));
});

test('the number of violations is comparable in every revision', () => {
  expect([1, DEFINITIONS + 1].map((revision) => isComparable('broken', revision))).toEqual([true, true]);
});

test('convergence with the service is not compared with convergence that could not observe it', () => {
  const recovery = { atMs: 0, victims: [], times: { convergence_ms: [1, 1] } } as const;
  const old = [{ figures: {}, recoveries: [{ ...recovery, unobserved: ['service'] as const }] }];
  const current = [{ figures: {}, recoveries: [{ ...recovery, times: { service_convergence_ms: [1, 1] as const } }] }];
  const pairs = [
    [old, current],
    [old, old],
    [current, current],
  ];
  expect(pairs.map((sides) => mixesParts('convergence_ms.max', sides))).toEqual([true, false, false]);
  expect(mixesParts('merge_ms.max', [old, current])).toBe(false);
});
