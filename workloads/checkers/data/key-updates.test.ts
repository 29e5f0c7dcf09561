import { expect, it } from 'vitest';
import { Exemptions } from '../common/exemptions.ts';
import { DataExemptions } from './data-exemptions.ts';
import { type KeyUpdate, KeyUpdates } from './key-updates.ts';

const MS = 1e6;

function update(value: string | null, fromMs: number, untilMs: number, type: 'ok' | 'info' = 'ok'): KeyUpdate {
  const common = { process: 0, op: fromMs, member: 'n1', f: value === null ? 'delete' : 'write' };
  const time = fromMs * MS;
  return {
    key: 'k',
    value,
    invoked: { type: 'invoke', ...common, time, workload: 'register', channel: 'db', value, planned: time },
    ended: { type, ...common, time: untilMs * MS },
  };
}

it.each([
  [20, undefined],
  [21, 'a'],
  [50, 'a'],
  [51, 'c'],
  [91, 'c'],
  [101, 'e'],
])('the last update invoked among those acknowledged before %i ms is %s', (atMs, value) => {
  const updates = new KeyUpdates([
    update('a', 10, 20),
    update('b', 30, 90),
    update('c', 40, 50),
    update('d', 60, 70, 'info'),
    update('e', 80, 100),
  ]);
  expect(updates.lastAcknowledged(atMs * MS)?.value).toBe(value);
});

it.each([
  [61, 'c'],
  [60, 'b'],
  [40, 'a'],
  [20, undefined],
])('if writes since %i ms may be lost, the last required one is %s', (sinceMs, value) => {
  const updates = new KeyUpdates([update('a', 10, 20), update('b', 30, 40), update('c', 50, 60)]);
  const exempt = new DataExemptions(new Exemptions([{ why: 'failover', fromMs: 70, writes: { sinceMs } }]));
  expect(updates.lastRequired(exempt)?.value).toBe(value);
  expect(updates.lastRequired(exempt, 70 * MS)?.value).toBe('c');
});

const LAST = update('z', 50, 60);

it.each<readonly [string, boolean, string | null, KeyUpdate[]]>([
  ['a write that ended before it began', true, 'a', [update('a', 10, 49)]],
  ['a write that ended as it began', false, 'a', [update('a', 10, 50)]],
  ['an indeterminate write', false, 'a', [update('a', 10, 20, 'info')]],
  ['a value that nobody wrote', true, 'a', []],
  ['an empty key without a delete', true, null, [update('a', 10, 55)]],
  ['an earlier delete', true, null, [update(null, 10, 20)]],
  ['a slow delete before a quick one', false, null, [update(null, 10, 55), update(null, 20, 30)]],
  ['a quick delete before a slow one', false, null, [update(null, 10, 20), update(null, 30, 55)]],
])('%s is older than the last update: %s', (_, expected, value, earlier) => {
  expect(new KeyUpdates([...earlier, LAST]).isOlder(value, LAST)).toBe(expected);
});

it('explains an empty key by a delete only if that began by the end of the read', () => {
  const updates = new KeyUpdates([update(null, 10, 20), LAST, update(null, 80, 90)]);
  expect([79, 80].map((untilMs) => updates.isOlder(null, LAST, untilMs * MS))).toEqual([true, false]);
});
