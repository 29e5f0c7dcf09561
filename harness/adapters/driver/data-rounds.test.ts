import { expect, it } from 'vitest';
import { DataRounds } from './data-rounds.ts';

const KEYS = Array.from({ length: 30 }, (_, index) => `k${index}`);

it('reads the keys that differed until they agree, and then all', () => {
  const rounds = new DataRounds();
  const sweep = rounds.roundOf(1, KEYS, false, 0);
  for (const value of ['a', 'b']) sweep.differences(new Map([['k1', value]]));
  const later = [2, 3].map((number) => rounds.roundOf(number, KEYS, false, 0).keys);
  expect([sweep.keys, ...later]).toEqual([KEYS, ['k1'], KEYS]);
});

it('reads all keys again after a write', () => {
  const rounds = new DataRounds();
  rounds.roundOf(1, KEYS, false, 0);
  rounds.change('k0');
  expect(rounds.roundOf(2, KEYS, false, 0).keys).toEqual(KEYS);
});
