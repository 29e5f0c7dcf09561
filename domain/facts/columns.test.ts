import { describe, expect, it } from 'vitest';
import { IntColumn, NumberColumn, OperationColumn, PairInterner, StringInterner } from './columns.ts';

describe.each([
  { Column: IntColumn, name: 'IntColumn', unset: -1, value: 7 },
  { Column: NumberColumn, name: 'NumberColumn', unset: Number.NaN, value: 7.5 },
])('$name', ({ Column, unset, value }) => {
  it.each([63, 64, 128, 1000])('keeps its values, and leaves the rest unset, when index %d is set', (index) => {
    const column = new Column();
    column.set(3, 5);
    column.set(index, value);
    const values = [2, 3, index - 1, index, index + 1, 5000].map((at) => column.get(at));
    expect(values).toEqual([unset, 5, unset, value, unset, unset]);
  });
});

describe('IntColumn', () => {
  it('unsets all values when it is cleared', () => {
    const column = new IntColumn();
    column.set(3, 5);
    column.clear();
    expect(column.get(3)).toBe(-1);
  });
});

describe('OperationColumn', () => {
  it("reads a column by an operation's position in a log", () => {
    const [ids, times] = [new IntColumn(), new NumberColumn()];
    ids.set(2, 9);
    times.set(9, 4.5);
    const column = new OperationColumn(ids, times);
    expect([column.get(2), column.get(9)]).toEqual([4.5, Number.NaN]);
  });
});

describe('PairInterner', () => {
  it('numbers pairs in order of first use', () => {
    const pairs = new PairInterner();
    const numbers = [pairs.number('a', 'x'), pairs.number('b', 'x'), pairs.number('a', 'y'), pairs.number('a', 'x')];
    expect(numbers).toEqual([0, 1, 2, 0]);
    expect([...pairs.secondsOf('a')]).toEqual([
      [0, 'x'],
      [2, 'y'],
    ]);
    expect([...pairs.secondsOf('c')]).toEqual([]);
  });
});

describe('StringInterner', () => {
  it('numbers strings in order of first use', () => {
    const strings = new StringInterner();
    expect(['a', 'b', 'a', 'c'].map((text) => strings.number(text))).toEqual([0, 1, 0, 2]);
    expect([strings.find('c'), strings.find('d')]).toEqual([2, -1]);
    expect([strings.text(1), strings.text(3)]).toEqual(['b', '']);
    expect(strings.size).toBe(3);
  });
});
