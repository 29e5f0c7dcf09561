import { encode } from '@msgpack/msgpack';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ALIVE, DEAD, SUSPECT, supersedes, type Update } from './membership-order.ts';
import { isUpdateList, MAX_NUMBER, mergeRecords, updateBytes } from './membership-updates.ts';

it('updateBytes is at least the encoded size', async () => {
  const name = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 20 });
  const number = fc.nat(MAX_NUMBER);
  await fc.assert(
    fc.property(name, number, number, fc.option(name), (subject, life, incarnation, by) => {
      const update: Update =
        by === null ? [subject, life, incarnation, ALIVE] : [subject, life, incarnation, SUSPECT, by];
      expect(updateBytes(update)).toBeGreaterThanOrEqual(encode(update).byteLength);
    }),
  );
});

describe('mergeRecords', () => {
  const isKnown = (name: string) => name !== 'self';

  it('keeps the highest incarnation and the winning update per member, in any order', () => {
    const u: readonly Update[] = [
      ['n2', 1, 0, DEAD, 'n3'],
      ['n2', 1, 1, ALIVE],
      ['n2', 1, 0, SUSPECT, 'n4'],
      ['self', 1, 9, DEAD],
    ];
    const orders = [u, [...u].reverse()];
    for (const order of orders) {
      const merged = mergeRecords(
        [
          { i: 3, u: order },
          { i: 1, u: [] },
        ],
        isKnown,
      );
      expect(merged.incarnation).toBe(3);
      expect([...merged.latest]).toEqual([['n2', ['n2', 1, 1, ALIVE]]]);
    }
    expect(supersedes(['n2', 1, 1, ALIVE], ['n2', 1, 0, DEAD])).toBe(true);
  });

  it('ignores malformed records', () => {
    const merged = mergeRecords([null, 7, [1], 'x', { i: 1.5, u: [[1, 2, 3]] }, { u: {} }], isKnown);
    expect(merged.incarnation).toBe(0);
    expect(merged.latest.size).toBe(0);
  });
});

it('one invalid update invalidates the whole list', () => {
  expect(isUpdateList([['n1', 1, 0, ALIVE]])).toBe(true);
  expect(
    isUpdateList([
      ['n1', 1, 0, ALIVE],
      ['n1', 1, 0, 4],
    ]),
  ).toBe(false);
  expect(isUpdateList({ length: 0 })).toBe(false);
});
