import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { METRICS } from '../facts/metrics/catalogue.ts';
import { DEFINITIONS, isComparable, isEstimatedTraffic } from './definitions.ts';

test('a stored value is comparable only if its definition is known to be the same', () => {
  const revisions = [undefined, DEFINITIONS, DEFINITIONS + 1];
  expect(revisions.map((revision) => isComparable('delivery_ms.p99', revision))).toEqual([false, true, false]);
  expect(revisions.map((revision) => isComparable('usefulness.p50', revision))).toEqual([true, true, false]);
  expect(['detection_ms.max', 'merge_ms.max'].map((name) => isComparable(name, 2))).toEqual([false, true]);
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
  expect(listed).toEqual(METRICS.filter(({ changed }) => changed !== undefined));
});

test('the number of violations is comparable in every revision', () => {
  expect([1, DEFINITIONS + 1].map((revision) => isComparable('broken', revision))).toEqual([true, true]);
});
