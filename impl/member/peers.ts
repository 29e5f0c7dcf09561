/** A set of names that can be sampled in O(k): an array with a position index and swap-removal. */
import type { Peers, Random } from '../protocol.ts';

export interface PeerPool extends Peers {
  add(name: string): void;
  remove(name: string): void;
}

export class PeerSet implements PeerPool {
  readonly #self: string;
  readonly #random: Random;
  readonly #names: string[] = [];
  readonly #position = new Map<string, number>();

  constructor(self: string, random: Random) {
    this.#self = self;
    this.#random = random;
  }

  get count(): number {
    return this.#names.length;
  }

  has(name: string): boolean {
    return this.#position.has(name);
  }

  add(name: string): void {
    if (name === this.#self || this.#position.has(name)) return;
    this.#position.set(name, this.#names.length);
    this.#names.push(name);
  }

  remove(name: string): void {
    const at = this.#position.get(name);
    if (at === undefined) return;
    const last = this.#names.pop() as string;
    this.#position.delete(name);
    if (last === name) return;
    this.#names[at] = last;
    this.#position.set(last, at);
  }

  /** Returns a view of the same peers that samples from another random stream. */
  using(random: Random): Peers {
    const sample = (count: number, except?: string): string[] => this.sample(count, except, random);
    return { count: this.count, has: (name) => this.has(name), sample };
  }

  sample(count: number, except?: string, random = this.#random): string[] {
    const excluded = except === undefined ? undefined : this.#position.get(except);
    const available = this.#names.length - (excluded === undefined ? 0 : 1);
    const size = Math.min(count, available);
    if (size <= 0) return [];
    // Sample positions as if `except` were removed, then shift those at or after its position up by one.
    const nameAt = (pick: number) =>
      this.#names[excluded !== undefined && pick >= excluded ? pick + 1 : pick] as string;
    if (size === 1) return [nameAt(random.int(available))];
    const chosen: number[] = [];
    while (chosen.length < size) {
      // Floyd's sampling algorithm: one random number per distinct position, regardless of the set's size.
      const bound = available - size + chosen.length + 1;
      const pick = random.int(bound);
      chosen.push(chosen.includes(pick) ? bound - 1 : pick);
    }
    const out: string[] = [];
    for (const pick of chosen) out.push(nameAt(pick));
    return size > 1 ? random.shuffle(out) : out;
  }
}
