import { expect, it } from 'vitest';
import { areEntries, EntryReporter } from './entry-reporter.ts';

const member = { name: 'n1', address: '10.0.0.1', others: [{ name: 'n2', address: '10.0.0.2' }] };
const reporter = (isAttached: boolean) => new EntryReporter({ member, isAttached, subjects: new Map() });

it('derives entries from the view, and reports only changes', () => {
  const entries = reporter(false);
  expect(entries.changes({ n1: 'alive', x: 'dead' }, undefined)).toEqual([
    { kind: 'entry', id: 'n1', subject: 'n1', status: 'alive', address: '10.0.0.1', host: '10.0.0.1' },
    { kind: 'entry', id: 'x', status: 'dead' },
  ]);
  expect(entries.changes({ n1: 'alive' }, undefined)).toEqual([{ kind: 'entry', id: 'x', status: 'removed' }]);
});

it('in an attached cluster, omits strangers, keeps the member of an old id, and assumes no advertised address', () => {
  const entries = reporter(true);
  const self = { id: 'a', member: 'n1', status: 'alive' } as const;
  const first = entries.changes({}, [self, { id: 'b', member: 'n2', status: 'alive' }, { id: 'c', status: 'alive' }]);
  expect(first.map(({ id, address }) => [id, address])).toEqual([
    ['a', undefined],
    ['b', undefined],
  ]);
  expect(entries.changes({}, [self, { id: 'b', status: 'dead' }])).toMatchObject([{ subject: 'n2', status: 'dead' }]);
});

it.each([[{}], [[null]], [[{ id: 1, status: 'alive' }]], [[{ id: 'a', status: 'up' }]]])('rejects %j', (entries) => {
  expect(areEntries(entries, ['alive'])).toBe(false);
});
