/**
 * A set of sequence numbers stored as disjoint ranges, so memory grows only with the number of gaps. Beyond `MAX_GAPS`
 * gaps the oldest is closed and its numbers count as present: nothing is delivered twice, but a broadcast that late is
 * never delivered.
 */
import { countBefore } from '../primitives/search-sorted.ts';

export const MAX_GAPS = 1024;

export class SequenceSet {
  /** Inclusive ranges, flattened as first, last, first, last, ... Ascending and never adjacent. */
  readonly #bounds: number[] = [];
  /** Number of elements, including those in closed gaps. */
  #size = 0;
  readonly #maxGaps: number;
  /** Cached, because views are built far more often than the set changes. */
  #text: string | undefined;

  constructor(maxGaps: number = MAX_GAPS) {
    this.#maxGaps = maxGaps;
  }

  get size(): number {
    return this.#size;
  }

  has(sequence: number): boolean {
    const at = this.#rangeAtOrBefore(sequence);
    return at >= 0 && sequence <= (this.#bounds[at + 1] ?? 0);
  }

  /** Returns false if the number was already present. */
  add(sequence: number): boolean {
    const bounds = this.#bounds;
    const at = this.#rangeAtOrBefore(sequence);
    if (at >= 0 && sequence <= (bounds[at + 1] ?? 0)) return false;
    this.#size++;
    this.#text = undefined;
    const next = at + 2;
    const joinsBefore = at >= 0 && bounds[at + 1] === sequence - 1;
    const joinsAfter = next < bounds.length && bounds[next] === sequence + 1;
    if (joinsBefore && joinsAfter) bounds.splice(at + 1, 2);
    else if (joinsBefore) bounds[at + 1] = sequence;
    else if (joinsAfter) bounds[next] = sequence;
    else bounds.splice(next, 0, sequence, sequence);
    if (bounds.length > 2 * (this.#maxGaps + 1)) {
      this.#size += (bounds[2] ?? 0) - (bounds[1] ?? 0) - 1;
      bounds.splice(1, 2);
    }
    return true;
  }

  /** Returns the index in `#bounds` of the last range that starts at or before `sequence`; -2 if there is none. */
  #rangeAtOrBefore(sequence: number): number {
    return 2 * (countBefore(this.#bounds.length / 2, (range) => (this.#bounds[2 * range] ?? 0) <= sequence) - 1);
  }

  /** Returns the ranges, as in `1-4,6,9-12`. */
  toString(): string {
    this.#text ??= this.#rangesText();
    return this.#text;
  }

  #rangesText(): string {
    const parts: string[] = [];
    for (let i = 0; i < this.#bounds.length; i += 2) {
      const first = this.#bounds[i];
      const last = this.#bounds[i + 1];
      parts.push(first === last ? `${first}` : `${first}-${last}`);
    }
    return parts.join(',');
  }
}
