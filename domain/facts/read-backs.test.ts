import { expect, it } from 'vitest';
import { TestHistory } from './history.testkit.ts';
import { ReadBacks } from './read-backs.ts';
import { Receivers } from './receivers.ts';

const MS = 1e6;
type Read = readonly [member: string, atMs: number, found: boolean, afterMs?: number];

/**
 * One write from 1000 to 1100 ms, in a run of 9 s. n5 is down for a second, n6 crashes permanently, and n7 is faulty.
 */
function readBacksOf(reads: readonly Read[], outcome: 'ok' | 'info' = 'ok', crashMs = 3000): ReadBacks {
  const history = new TestHistory({ channels: [], members: ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'] });
  const operation = history.invoke(1000, 'n1', 'register', 'c', 'write', { key: 'k' });
  history
    .complete(1100, operation, outcome)
    .member('n5', crashMs, 'crash')
    .up('n5', crashMs + 1000, 1, 2);
  const { plan, facts, timeline } = history.member('n6', 4000, 'crash').end(9000).context();
  for (const line of history.lines) facts.line(line);
  const readBacks = new ReadBacks(history.members, new Receivers(plan, timeline, new Set(['n7'])), facts.operations);
  for (const [member, atMs, found, afterMs] of reads) {
    const line = { type: 'observe', kind: 'read-back', life: 1, channel: 'c' } as const;
    readBacks.add({ ...line, time: atMs * MS, member, operation, found, after: afterMs && afterMs * MS });
  }
  return readBacks;
}

const FOUND: Read[] = [
  ['n1', 1700, false],
  ['n1', 1900, true, 1700],
  ['n2', 1200, true],
  ['n3', 1500, true, 1300],
];

it('an arrival lies between the last read that missed the write and the first that found it', () => {
  const common = { op: 0, acknowledgedAt: 1100 * MS, reached: 3, missed: [] };
  expect(readBacksOf([...FOUND, ['n6', 1200, false], ['n7', 5000, true]]).outcomes()).toEqual([
    [
      { ...common, reachedAllAt: 1700 * MS, slowest: 700 * MS, untilShares: [300 * MS, 700 * MS] },
      { ...common, reachedAllAt: 1900 * MS, slowest: 900 * MS, untilShares: [500 * MS, 900 * MS] },
    ],
  ]);
});

it.each([false, true])('a member that crashed with the write in flight is not timed; found later: %s', (found) => {
  const [outcome] = readBacksOf([...FOUND, ['n5', 5000, found]], 'ok', 2000).outcomes();
  const reachedAllAt = found ? 5000 * MS : undefined;
  expect(outcome?.[1]).toMatchObject({ reached: 3, missed: [], slowest: 900 * MS, reachedAllAt });
});

it('a running member that never returned the write missed it for as long as it was up', () => {
  const common = { reachedAllAt: undefined, reached: 3, missed: [7000 * MS, 8000 * MS] };
  expect(readBacksOf([...FOUND, ['n4', 1200, false], ['n5', 1200, false]]).outcomes()).toMatchObject([
    [
      { ...common, untilShares: [700 * MS, Number.NaN] },
      { ...common, untilShares: [900 * MS, Number.NaN] },
    ],
  ]);
});

it('a write that was not acknowledged has no outcome, and need not be visible', () => {
  const readBacks = readBacksOf([['n1', 1200, false]], 'info');
  expect([readBacks.outcomes(), readBacks.isAnyInvisible(0)]).toEqual([[], false]);
});

it.each([
  [1099, false, true],
  [1100, false, false],
  [1099, true, false],
])('since %i ms, with a read that found the write: %s, a write is invisible: %s', (sinceMs, found, expected) => {
  const readBacks = readBacksOf([
    ['n1', 1200, false],
    ['n2', 1200, found],
  ]);
  expect(readBacks.isAnyInvisible(sinceMs * MS)).toBe(expected);
});

it('no write is invisible before the first read', () => {
  expect(readBacksOf([]).isAnyInvisible(0)).toBe(false);
});
