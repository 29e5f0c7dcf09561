import { expect, it } from 'vitest';
import { cyclesIn } from './cycles.ts';

const cycles = (edges: Readonly<Record<string, string>>) =>
  cyclesIn(new Map(Object.entries(edges).map(([from, to]) => [from, new Set(to)])));

it('finds no cycle in a DAG, and node-disjoint shortest cycles otherwise', () => {
  expect(cycles({ a: 'bc', b: 'c', c: 'd' })).toEqual([]);
  expect(cycles({ a: 'b', b: 'c', c: 'db', d: 'a' })).toEqual([['a', 'b', 'c', 'd']]);
  expect(cycles({ x: 'a', a: 'b', b: 'a', c: 'd', d: 'cx' })).toEqual([
    ['a', 'b'],
    ['c', 'd'],
  ]);
});

it.each<readonly [string, Record<string, string>, string[]]>([
  ['a self-loop', { a: 'a' }, ['a']],
  ['the shorter of two paths', { a: 'bc', b: 'c', c: 'a' }, ['ac']],
  ['a cycle with an exit', { a: 'xb', b: 'a', x: '' }, ['ab']],
  ['only one of two cycles that share a node', { a: 'b', b: 'ac', c: 'b' }, ['ab']],
  ['no cycle through a node that is used', { a: 'b', b: 'ac', c: 'bd', d: 'e', e: 'd' }, ['ab', 'de']],
])('finds %s', (_, edges, expected) => {
  expect(cycles(edges).map((cycle) => cycle.join(''))).toEqual(expected);
});
