import { expect, it } from 'vitest';
import type { PropertyResult } from '../../domain/model/verdict.ts';
import { badge } from '../sections/properties.ts';
import { propertyCounts, propertyGroups, propertyRows } from './properties.ts';

it.each<[Partial<PropertyResult>, boolean]>([
  [{}, false],
  [{ judgedShare: 1, details: { unjudged: 0, notObliged: 0 } }, false],
  [{ judgedShare: 0.99 }, true],
  [{ details: { excused: 1 } }, true],
  [{ details: { unjudged: 2 } }, true],
  [{ details: { notObliged: 3 } }, true],
  [{ details: { goneWithNodes: 3 } }, true],
])('a valid property with %j lacks its tick: %s', (fields, isPartial) => {
  const property = {
    name: 'lost-writes',
    verdict: 'valid',
    reason: 'none',
    judged: 9,
    violations: 0,
    ...fields,
  } as const;
  const run = { verdict: 'valid', properties: [property], metrics: {} } as const;
  expect(propertyRows(run)).toMatchObject([{ status: isPartial ? 'allowed' : 'valid', isNotable: isPartial }]);
  expect(JSON.stringify(badge(property)).includes('✓')).toBe(!isPartial);
  expect(propertyCounts(run)).toMatchObject({ valid: 1, allowed: 0 });
});

it.each([
  ['unclaimed', 'lost-writes (not guaranteed)'],
  ['state-loss', 'lost-writes'],
] as const)('tells a property that is never guaranteed from one outside its fault model: %s', (cause, shown) => {
  const property = {
    name: 'lost-writes' as const,
    reason: 'no write was lost',
    judged: 9,
    violations: 0,
    beyondClaims: 'why',
    exemptions: [{ cause, why: 'why', fromMs: 0 }],
  };
  const rows = propertyRows({
    verdict: 'valid',
    metrics: {},
    properties: [{ ...property, verdict: 'not-applicable' }],
  });
  expect(propertyGroups(rows)).toEqual([{ status: 'unchecked', label: 'not checked', names: [shown] }]);
});

it('shows a property that was exempt for most of the run as not checked, and does not count it as held', () => {
  const property = {
    name: 'lost-writes',
    channel: 'db',
    verdict: 'valid',
    reason: 'none',
    judged: 9,
    violations: 0,
    judgedShare: 0.17,
  } as const;
  const run = { verdict: 'valid', properties: [property], metrics: {} } as const;
  expect(propertyRows(run)).toMatchObject([{ status: 'unchecked', isNotable: true }]);
  expect(propertyCounts(run)).toMatchObject({ valid: 0, guaranteed: 0, unchecked: 1 });
  expect(JSON.stringify(badge(property))).toContain('not checked');
});
