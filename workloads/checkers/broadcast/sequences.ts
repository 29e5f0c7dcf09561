/**
 * Compares sequences of deliveries. Each must be a contiguous part of one common order. It may begin anywhere, as after
 * a late join or a restart, and end anywhere, as when a member lags.
 */

/** What one process delivered, without duplicates. A broadcast is a number. */
export class Sequence {
  readonly member: string;
  /** The broadcast that the member delivered last before this sequence, or `START`. */
  readonly after: number;
  readonly broadcasts: number[] = [];
  readonly times: number[] = [];
  readonly positions = new Map<number, number>();

  constructor(member: string, after: number) {
    this.member = member;
    this.after = after;
  }

  add(broadcast: number, time: number): void {
    if (this.positions.has(broadcast)) return;
    this.positions.set(broadcast, this.broadcasts.length);
    this.broadcasts.push(broadcast);
    this.times.push(time);
  }

  filter(keeps: (broadcast: number) => boolean): Sequence {
    const kept = new Sequence(this.member, this.after);
    for (const [broadcast, i] of this.positions) if (keeps(broadcast)) kept.add(broadcast, this.times[i] as number);
    return kept;
  }
}

export const START = -1;

/** Two sequences have different broadcasts at these positions, where they should have the same. */
export interface Divergence {
  readonly form: 'reordered' | 'forked' | 'skipped';
  readonly positions: readonly [number, number];
}

/** One would do, but two members may each leave out their own broadcast, and only a third then orders the two. */
const REFERENCES = 3;

/**
 * Yields each sequence with those to compare it with: for each of its broadcasts, the longest that continue after it,
 * and the longest that end with it. Comparing all pairs would be quadratic in the number of members.
 */
export function* withReferences(sequences: readonly Sequence[]): Iterable<[Sequence, ReadonlySet<Sequence>]> {
  const continuing = new Map<number, Sequence[]>();
  const ending = new Map<number, Sequence[]>();
  for (const sequence of sequences.toSorted((a, b) => b.broadcasts.length - a.broadcasts.length)) {
    const references = new Set<Sequence>();
    for (const broadcast of [sequence.after, ...sequence.broadcasts]) {
      for (const known of [continuing, ending]) for (const other of known.get(broadcast) ?? []) references.add(other);
      // A sequence that only resumes after a broadcast may have missed the next, so it must not displace the others.
      const continues = sequence.positions.has(broadcast) && broadcast !== sequence.broadcasts.at(-1);
      const holders = (continues ? continuing : ending).getOrInsertComputed(broadcast, () => []);
      if (holders.length < REFERENCES && !holders.includes(sequence)) holders.push(sequence);
    }
    references.delete(sequence);
    yield [sequence, references];
  }
}

/** Returns a function that gives the same number for all broadcasts that a chain of overlapping sequences links. */
export function componentsOf(sequences: readonly Sequence[]): (broadcast: number) => number {
  const parents: number[] = [];
  const rootOf = (broadcast: number): number => {
    let root = broadcast;
    for (let parent = parents[root]; parent !== undefined; parent = parents[root]) {
      // Halving the path keeps later searches short.
      parents[root] = parents[parent] ?? parent;
      root = parent;
    }
    return root;
  };
  for (const { broadcasts } of sequences) {
    const root = rootOf(broadcasts[0] ?? START);
    for (const broadcast of broadcasts) {
      const other = rootOf(broadcast);
      if (other !== root) parents[other] = root;
    }
  }
  return rootOf;
}

/** Returns how many broadcasts both have, and the first divergence of each form, in time linear in `b`. */
export function compare(a: Sequence, b: Sequence): { common: number; divergences: Divergence[] } {
  const found = new Map<Divergence['form'], Divergence>();
  const note = (form: Divergence['form'], i: number, j: number) =>
    found.getOrInsertComputed(form, (): Divergence => ({ form, positions: [i, j] }));
  const expectEqual = (i: number, j: number): void => {
    const [ofA, ofB] = [a.broadcasts[i], b.broadcasts[j]];
    if (ofA === undefined || ofB === undefined || ofA === ofB) return;
    const [inA, inB] = [a.positions.get(ofB), b.positions.get(ofA)];
    if (inA === undefined && inB === undefined) note('forked', i, j);
    else if (inA !== undefined && inB !== undefined) note('reordered', i, j);
    // After an inversion, the two are no longer aligned.
    else if (inA === undefined ? (inB as number) > j && isAligned : inA > i && isAligned) note('skipped', i, j);
  };
  let [common, lastI, lastJ, isAligned] = [0, -1, -1, true];
  for (const [broadcast, j] of b.positions) {
    const i = a.positions.get(broadcast);
    if (i === undefined) continue;
    if (common++ === 0) expectEqual(i - Math.min(i, j), j - Math.min(i, j));
    isAligned = i > lastI;
    if (isAligned) [lastI, lastJ] = [i, j];
    else note('reordered', i, lastJ);
    expectEqual(i + 1, j + 1);
  }
  return { common, divergences: [...found.values()] };
}
