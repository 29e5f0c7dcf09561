import { expect, it } from 'vitest';
import type { Data } from '../../../impl/protocol.ts';
import { ComparisonRounds } from './comparison-rounds.ts';
import { SET } from './write-tracker.ts';

const written = Array.from({ length: 30 }, (_, index) => `k${index}`);
const stored = Array.from({ length: 1000 }, (_, index) => `preload${index}`);
const AS_OF = 100;

function createRounds() {
  const rounds = new ComparisonRounds();
  let number = 0;
  /** Each of `members` has the values of one member. */
  function compare(keys: 'sample' | 'all', ...members: Record<string, Data>[]) {
    const round = rounds.roundOf(++number, { keys, asOf: AS_OF }, { written, stored: () => stored });
    const differences = members.flatMap((values) => rounds.differences(round, new Map(Object.entries(values))));
    return { keys: round.keys, differing: differences.map(([key]) => key) };
  }
  const write = (key: string, value: Data, endedAt = Infinity) =>
    rounds.begin({ operation: 0, member: 'n1', key, value, invokedAt: AS_OF + 1, endedAt });
  return { rounds, compare, write };
}

it('samples the keys that were written last, and then those that differed', () => {
  const { compare } = createRounds();
  expect(compare('sample').keys).toEqual(written.slice(-10));
  expect(compare('all', { k1: 'a', k2: 'a' }, { k1: 'b', k2: 'a' })).toEqual({ keys: written, differing: ['k1'] });
  expect([compare('sample').keys, compare('sample').keys]).toEqual([['k1'], written.slice(-10)]);
});

it('ignores a later write of a key that did not differ, unless it failed', () => {
  const { compare, write } = createRounds();
  compare('sample');
  write('k1', 'new');
  write('k2', 'new', -Infinity);
  expect(compare('all', { k1: 'new', k2: 'a' }, { k1: 'old', k2: 'b' }).differing).toEqual(['k2']);
});

it('waits until every member has some later write of a key that differed', () => {
  const { compare, write } = createRounds();
  compare('all', { k1: 'a' }, { k1: 'stale' });
  write('k1', 'b');
  write('k1', 'c');
  expect(compare('sample', { k1: 'c' }, { k1: 'stale' }).differing).toEqual(['k1']);
  expect(compare('sample', { k1: 'c' }, { k1: 'b' }).differing).toEqual([]);
});

it('compares a set without its later elements', () => {
  const { compare, write } = createRounds();
  compare('sample');
  write(SET, 3);
  expect(compare('all', { [SET]: [1, 2, 3] }, { [SET]: [1, 2] }).differing).toEqual([]);
  expect(compare('all', { [SET]: [1, 2, 3] }, { [SET]: [1, 3] }).differing).toEqual([SET]);
});

it('includes stored keys after a member has started, until all are equal', () => {
  const { rounds, compare } = createRounds();
  rounds.memberStarted();
  expect(compare('sample').keys).toEqual(expect.arrayContaining(['preload0', 'preload999']));
  const sizes = [compare('all', { preload0: 'a' }, { preload0: null }), compare('all'), compare('all')];
  expect(sizes.map(({ keys }) => keys.length)).toEqual([230, 230, 30]);
});
