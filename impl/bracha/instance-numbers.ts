/**
 * Interns (origin, life, sequence) as an integer. Every incoming vote and ack needs a lookup, and string keys are
 * slower.
 */

export class InstanceNumbers {
  /** Instance numbers by origin, life and sequence. */
  readonly #numbers: Map<number, Map<number, number>>[] = [];
  #next = 0;

  /** Returns an instance's number, assigning the next one (from 0) on first use. `origin` is a roster index. */
  of(origin: number, life: number, sequence: number): number {
    this.#numbers[origin] ??= new Map();
    const sequences = this.#numbers[origin].getOrInsertComputed(life, () => new Map());
    return sequences.getOrInsertComputed(sequence, () => this.#next++);
  }

  /** Returns undefined if the instance has no number yet. */
  find(origin: number, life: number, sequence: number): number | undefined {
    return this.#numbers[origin]?.get(life)?.get(sequence);
  }
}
