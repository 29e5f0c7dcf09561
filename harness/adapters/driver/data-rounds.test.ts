import { expect, it } from 'vitest';
import type { PollScope } from '../../model/cluster.ts';
import { DataRounds } from './data-rounds.ts';

const KEYS = Array.from({ length: 30 }, (_, index) => `k${index}`);

function createRounds() {
  const rounds = new DataRounds();
  let number = 0;
  return { rounds, next: (scope: PollScope) => rounds.roundOf(++number, KEYS, false, 0, scope) };
}

it('samples the keys that were written or differed', () => {
  const { rounds, next } = createRounds();
  const sweep = next('all');
  for (const value of ['a', 'b']) sweep.differences(new Map([['k1', value]]));
  rounds.change('k2');
  expect([sweep.keys, next('sample').keys, next('sample').keys]).toEqual([KEYS, ['k1', 'k2'], []]);
});

it('confirms every key that was written since all were read, also beyond the sample', () => {
  const { rounds, next } = createRounds();
  rounds.change('k0');
  next('all');
  for (const key of KEYS.slice(10)) rounds.change(key);
  expect([next('sample').keys, next('written').keys]).toEqual([KEYS.slice(20), KEYS.slice(10)]);
});

it('reads all keys after the heal if any was written since they were last read', () => {
  const { rounds, next } = createRounds();
  next('all');
  rounds.change('k0');
  next('written');
  expect(next('auto').keys).toEqual(KEYS);
});
