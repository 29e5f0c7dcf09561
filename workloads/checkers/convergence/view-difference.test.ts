import { describe, expect, it } from 'vitest';
import type { Data } from '../../../impl/protocol.ts';
import { firstDifference } from './view-difference.ts';

describe('firstDifference', () => {
  it.each<[Data, Data, string, string, string]>([
    [{ b: 1, a: 2 }, { b: 2, a: 3 }, 'a', '2', '3'],
    [{ k1: ['v1', 'x'] }, {}, 'k1', '["v1","x"]', 'nothing'],
    [{ k1: ['v1', 'x'] }, { k1: ['v2', 'x'] }, 'k1', '["v1","x"]', '["v2","x"]'],
    [{ alive: ['n1', 'n2', 'n3'] }, { alive: ['n1', 'n3', 'n4'] }, 'alive[1]', '"n2"', '"n3"'],
    [{ alive: ['n1', 'n2', 'n3'] }, { alive: ['n1', 'n2'] }, 'alive[2]', '"n3"', 'nothing'],
    [1, '1', 'view', '1', '"1"'],
  ])('of %j and %j is at %s', (left, right, path, leftText, rightText) => {
    expect(firstDifference(left, right)).toEqual({ path, left: leftText, right: rightText });
  });

  it('is undefined if the views differ only in key order, or one is missing', () => {
    expect(firstDifference({ a: 1, b: 2 }, { b: 2, a: 1 })).toBeUndefined();
    expect(firstDifference(undefined, {})).toBeUndefined();
  });
});

it.each<[string, Data, Data, string, string, string]>([
  ['skips equal keys', { a: 1, b: 2 }, { a: 1, c: 2, b: 2 }, 'c', 'nothing', '2'],
  ['descends two levels into records', { a: { b: { c: 1 } } }, { a: { b: { c: 2 } } }, 'a.b', '{"c":1}', '{"c":2}'],
  ['descends two levels into lists', [[[1]]], [[[2]]], '[0][0]', '[1]', '[2]'],
  ['descends into a pair that is no entry', [1, 2], [1, 3], '[1]', '2', '3'],
  ['descends if only one side is an entry', ['v1', 'x'], ['v1', 'x', 'y'], '[2]', 'nothing', '"y"'],
  ['does not compare a list with a record', [1], { 0: 2 }, 'view', '[1]', '{"0":2}'],
  ['does not compare a record with a list', { 0: 2 }, [1], 'view', '{"0":2}', '[1]'],
])('the first difference %s', (_, left, right, path, leftText, rightText) => {
  expect(firstDifference(left, right)).toEqual({ path, left: leftText, right: rightText });
});

it('there is no difference from a missing view', () => {
  expect(firstDifference({}, undefined)).toBeUndefined();
});
