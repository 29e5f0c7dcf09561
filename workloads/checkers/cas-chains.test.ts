import { expect, it } from 'vitest';
import { findNonAtomicCas } from './cas-chains.ts';
import type { KeyOperation } from './key-operation.ts';

const write = (value: string, start: number, end: number): KeyOperation => ({ f: 'write', value, start, end });
const read = (value: string, start: number, end: number): KeyOperation => ({ f: 'read', value, start, end });
const cas = (replaces: string, value: string, start: number, end: number): KeyOperation => ({
  ...write(value, start, end),
  replaces,
});

it.each<readonly [string, boolean, KeyOperation[]]>([
  ['a chain in order', true, [cas('a', 'b', 2, 3), read('b', 4, 5), cas('b', 'c', 6, 7)]],
  ['a value that nobody wrote', false, [cas('x', 'b', 2, 3)]],
  ['two that replace one value', false, [cas('a', 'b', 2, 3), cas('a', 'c', 2, 3)]],
  ['an indeterminate rival', true, [cas('a', 'b', 2, 3), cas('a', 'c', 2, Infinity)]],
  ['an indeterminate rival that is read', false, [cas('a', 'b', 2, 3), cas('a', 'c', 2, Infinity), read('c', 4, 5)]],
  [
    'an indeterminate rival that is replaced',
    false,
    [cas('a', 'b', 2, 3), cas('a', 'c', 2, Infinity), cas('c', 'd', 4, 5)],
  ],
  ['a read of the old value that touches it', true, [cas('a', 'b', 2, 3), read('a', 3, 4)]],
  ['a later read of the old value', false, [cas('a', 'b', 2, 3), read('a', 4, 5)]],
  ['a write within the chain', false, [write('x', 2, 3), cas('a', 'b', 4, 5)]],
  ['a write that may precede the chain', true, [write('x', 1, 3), cas('a', 'b', 4, 5)]],
  ['a write that may follow the chain', true, [write('x', 2, 4), cas('a', 'b', 4, 5)]],
])('after a write of a, %s is atomic: %s', (_, isAtomic, later) => {
  const all = [write('a', 0, 1), ...later];
  const writes = new Map(all.filter(({ f }) => f === 'write').map((one) => [one.value, one]));
  expect(
    findNonAtomicCas(
      writes,
      all.filter(({ f }) => f === 'read'),
    ) === undefined,
  ).toBe(isAtomic);
});
