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

it.each<readonly [string, KeyOperation[], number[] | undefined]>([
  ['no compare-and-set', [write('a', 2, 3), read('a', 0, 1)], undefined],
  ['a value that nobody wrote', [write('a', 0, 1), cas('x', 'b', 2, 3)], [1]],
  ['rivals', [write('a', 0, 1), cas('a', 'b', 2, 3), cas('a', 'c', 4, 5)], [1, 2]],
  ['a chain that is listed backwards', [cas('b', 'c', 4, 5), cas('a', 'b', 2, 3), write('a', 0, 1)], undefined],
  ['a read before its compare-and-set', [write('a', 0, 1), cas('a', 'b', 4, 5), read('b', 2, 3)], [1, 2, 1]],
  [
    'two reads that start together',
    [write('a', 0, 1), cas('a', 'b', 2, 3), read('a', 4, 5), read('a', 4, 6)],
    [1, 1, 2],
  ],
  [
    'a write after a read that shows the start of the chain',
    [write('a', 0, 9), cas('a', 'b', 5, 6), read('a', 1, 2), read('a', 0, 2), write('x', 3, 4)],
    [1, 2, 1, 4, 4],
  ],
  [
    'only plain writes that interleave',
    [write('a', 0, 1), read('a', 4, 5), write('x', 2, 3), write('y', 6, 7), cas('y', 'z', 8, 9)],
    undefined,
  ],
])('with %s, cites the operations that no order explains', (_, all, expected) => {
  const writes = new Map(all.filter(({ f }) => f === 'write').map((one) => [one.value, one]));
  const found = findNonAtomicCas(
    writes,
    all.filter(({ f }) => f === 'read'),
  );
  expect(found?.map((one) => all.indexOf(one))).toEqual(expected);
});
