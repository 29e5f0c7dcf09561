/** Arranges a plan's members on the circle, and finds the lines that represent its partitions. */
import type { PlannedFault } from '../../nemesis/registry.ts';
import { lineAround, type PartitionLine } from './circle.ts';

/** Orders the members so that each side of the first partition is contiguous and a single line can separate them. */
export function orderBySide(members: readonly string[], faults: readonly PlannedFault[]): readonly string[] {
  const sides = faults.map(sidesOf).find((found) => found !== undefined);
  if (sides === undefined || sides.flat().length !== members.length) return members;
  const [first] = members;
  return first !== undefined && sides[1].includes(first) ? [...sides[1], ...sides[0]] : sides.flat();
}

/**
 * Returns the two sides of a partition from its blocked links (`cuts`), or undefined if the fault does not split the
 * cluster in two.
 */
function sidesOf(fault: PlannedFault): readonly [readonly string[], readonly string[]] | undefined {
  const [forward, back] = fault.cuts ?? [];
  if (forward === undefined || (fault.cuts?.length ?? 0) > 2) return undefined;
  return back === undefined || String(back.from) === String(forward.to) ? [forward.from, forward.to] : undefined;
}

/**
 * Returns the line that represents a partition, or undefined if no single line can. One entry in `cuts` (blocked links)
 * means one-way.
 */
export function partitionLineOf(fault: PlannedFault, members: readonly string[]): PartitionLine | undefined {
  const sides = sidesOf(fault);
  if (sides === undefined) return undefined;
  const [from, to] = sides.map((side) => side.map((name) => members.indexOf(name))) as [number[], number[]];
  return separatingLine([from, to], fault.cuts?.length === 1, members.length);
}

/** Returns the line that separates the two sides on the circle, or undefined if they are not contiguous. */
export function separatingLine(
  [from, to]: PartitionLine['sides'],
  oneWay: boolean,
  n: number,
): PartitionLine | undefined {
  if (from.length === 0 || from.length + to.length < n) return undefined;
  const first = from.find((member) => !from.includes((member + n - 1) % n));
  const last = from.find((member) => !from.includes((member + 1) % n));
  if (first === undefined || last === undefined) return undefined;
  const arcLength = ((last - first + n) % n) + 1;
  // The line's direction determines which side is the first, and so where the arrow of a one-way partition points.
  const { a, b } = lineAround(first, last, n);
  return arcLength === from.length ? { a: b, b: a, oneWay, sides: [from, to] } : undefined;
}
