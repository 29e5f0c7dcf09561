/**
 * Randomized round-robin over a changing set of names (SWIM, section 4.3). The list is reshuffled after each pass, and
 * a new name is inserted at a random position. With n-1 fixed names, two turns of one name are at most 2(n-1)-1 steps
 * apart.
 */
import type { Random } from '../protocol.ts';

export interface RoundRobin {
  readonly size: number;
  /** `name` must not be present already. */
  add(name: string, random: Random): void;
  remove(name: string): void;
  /** Returns the next name; undefined if the set is empty. */
  next(random: Random): string | undefined;
}

export class Rotation implements RoundRobin {
  readonly #names: string[] = [];
  #next = 0;

  get size(): number {
    return this.#names.length;
  }

  add(name: string, random: Random): void {
    const at = random.int(this.#names.length + 1);
    this.#names.splice(at, 0, name);
    if (at < this.#next) this.#next++;
  }

  remove(name: string): void {
    const at = this.#names.indexOf(name);
    if (at < 0) return;
    this.#names.splice(at, 1);
    if (at < this.#next) this.#next--;
  }

  /** Returns the name at this position of the current order; undefined beyond its end. */
  at(index: number): string | undefined {
    return this.#names[index];
  }

  next(random: Random): string | undefined {
    if (this.#next >= this.#names.length) {
      random.shuffle(this.#names);
      this.#next = 0;
    }
    return this.#names[this.#next++];
  }
}
