import { describe, expect, it } from 'vitest';
import { endsOf, lineThrough, moveChord, positionsOf, sidesOf } from './circle.ts';
import { separatingLine } from './layout.ts';

const positions = positionsOf(7);

describe('circle geometry', () => {
  it('gives each member a distinct position, also in large clusters', () => {
    for (const n of [2, 7, 100, 300, 1000]) {
      const all = positionsOf(n).map(({ x, y }) => `${x.toFixed(4)} ${y.toFixed(4)}`);
      expect(new Set(all).size).toBe(n);
    }
  });

  it('splits the members along the line through any two points', () => {
    const line = lineThrough({ x: 0, y: -0.2 }, { x: 0, y: 0.3 });
    if (line === undefined) throw new Error('the line misses the circle');
    const [a, b] = endsOf(line);
    expect([a.x, a.y, b.x, b.y].map((value) => Math.round(value * 100) / 100 + 0)).toEqual([0, -1, 0, 1]);
    const [left, right] = sidesOf(line, positions);
    expect([...left, ...right].sort()).toEqual([0, 1, 2, 3, 4, 5, 6]);
    expect(Math.min(left.length, right.length)).toBe(3);
  });

  it('finds no chord for a line outside the circle, or for two equal points', () => {
    expect(lineThrough({ x: 2, y: 0 }, { x: 2, y: 1 })).toBeUndefined();
    expect(lineThrough({ x: 0, y: 0 }, { x: 0, y: 0 })).toBeUndefined();
  });

  it('rotates and shifts a chord for keyboard control', () => {
    const upright = { a: 2700, b: 900 };
    const sizes = (line: { a: number; b: number }): number[] =>
      sidesOf(line, positions)
        .map(({ length }) => length)
        .sort();
    expect(sizes(moveChord(upright, 0, 1, 7))).not.toEqual(sizes(upright));
    expect(sidesOf(moveChord(upright, 1, 0, 7), positions)).not.toEqual(sidesOf(upright, positions));
  });
});

describe('separatingLine', () => {
  it('finds the line between two contiguous sides', () => {
    for (const sides of [
      [
        [0, 1, 2],
        [3, 4, 5, 6],
      ],
      [
        [5, 6, 0],
        [1, 2, 3, 4],
      ],
      [[3], [0, 1, 2, 4, 5, 6]],
    ] as const) {
      const partition = separatingLine(sides, false, 7);
      if (partition === undefined) throw new Error('no line found');
      const found = sidesOf(partition, positions).map((side) => side.toSorted().join());
      expect(found).toEqual(sides.map((side) => side.toSorted().join()));
    }
  });

  it('finds none if the sides interleave or a member belongs to neither', () => {
    expect(
      separatingLine(
        [
          [0, 2],
          [1, 3, 4, 5, 6],
        ],
        false,
        7,
      ),
    ).toBeUndefined();
    expect(
      separatingLine(
        [
          [0, 1],
          [3, 4, 5, 6],
        ],
        false,
        7,
      ),
    ).toBeUndefined();
  });
});
