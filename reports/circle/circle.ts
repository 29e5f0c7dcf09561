/**
 * Member positions and partition lines on the unit circle, so that a line splits the members the same way on every
 * screen.
 */

export interface Position {
  readonly x: number;
  readonly y: number;
}

/** A line through the circle, given by the angles of its two ends in 1/3600 turns. */
export type Chord = Pick<PartitionLine, 'a' | 'b'>;

export const TICKS_PER_TURN = 3600;
/** Large clusters are laid out in several concentric rings. */
const ringsOf = (n: number): number => (n <= 100 ? 1 : n <= 300 ? 2 : 7);

/** Returns a member's angle in turns. The first member is just right of the top. */
const angleOf = (index: number, n: number): number => (index + 0.5) / n - 0.25;

export function positionsOf(n: number): readonly Position[] {
  return Array.from({ length: n }, (_, index) => {
    const angle = angleOf(index, n) * 2 * Math.PI;
    const radius = 1 - (index % ringsOf(n)) * 0.07;
    return { x: radius * Math.cos(angle), y: radius * Math.sin(angle) };
  });
}

export function endsOf({ a, b }: Chord): readonly [Position, Position] {
  const point = (tick: number): Position => {
    const angle = (tick / TICKS_PER_TURN) * 2 * Math.PI;
    return { x: Math.cos(angle), y: Math.sin(angle) };
  };
  return [point(a), point(b)];
}

/** Returns a number whose sign tells which side of the line the point is on. */
export function sideOf(line: Chord, { x, y }: Position): number {
  const [a, b] = endsOf(line);
  return (b.x - a.x) * (y - a.y) - (b.y - a.y) * (x - a.x);
}

export function sidesOf(line: Chord, positions: readonly Position[]): [number[], number[]] {
  const sides: [number[], number[]] = [[], []];
  positions.forEach((position, index) => {
    sides[sideOf(line, position) > 0 ? 0 : 1].push(index);
  });
  return sides;
}

/** Returns the chord on the line through two points, or undefined if that line misses the circle. */
export function lineThrough(from: Position, to: Position): Chord | undefined {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const quadraticA = dx * dx + dy * dy;
  const halfB = from.x * dx + from.y * dy;
  const discriminant = halfB * halfB - quadraticA * (from.x * from.x + from.y * from.y - 1);
  if (quadraticA === 0 || discriminant <= 0) return undefined;
  const tick = (t: number): number => {
    const turns = Math.atan2(from.y + t * dy, from.x + t * dx) / (2 * Math.PI);
    return Math.round(((turns + 1) % 1) * TICKS_PER_TURN);
  };
  return {
    a: tick((-halfB - Math.sqrt(discriminant)) / quadraticA),
    b: tick((-halfB + Math.sqrt(discriminant)) / quadraticA),
  };
}

/** Returns the chord that separates the members `first` to `last`, inclusive, from the rest. */
export function lineAround(first: number, last: number, n: number): Chord {
  const tick = (index: number): number => Math.round(((angleOf(index, n) + 1) % 1) * TICKS_PER_TURN);
  return { a: tick(first - 0.5), b: tick(last + 0.5) };
}

/** Rotates a chord by `turn` members and shifts it sideways by `shift` members. */
export function moveChord({ a, b }: Chord, turn: number, shift: number, n: number): Chord {
  const step = Math.max(20, Math.round(TICKS_PER_TURN / n));
  return {
    a: (a + (turn + shift) * step + TICKS_PER_TURN) % TICKS_PER_TURN,
    b: (b + (turn - shift) * step + TICKS_PER_TURN) % TICKS_PER_TURN,
  };
}

/**
 * A partition, drawn as a line through the circle: the angles of its ends in 1/3600 turns, and the members on each
 * side.
 */
export interface PartitionLine {
  readonly a: number;
  readonly b: number;
  readonly oneWay: boolean;
  readonly sides: readonly [readonly number[], readonly number[]];
}
