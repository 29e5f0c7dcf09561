/**
 * Compares the data that members return in a round of polls. A member of a sharded store may fail the reads of foreign
 * keys, so a digest cannot cover the values themselves. It covers how they differ from the first value that any member
 * returned for each key in that round.
 */

import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { Data } from '../../../impl/protocol.ts';

const SWEEP_EVERY_NS = 2e9;
/**
 * Between two reads of all keys, only this many of those that differed are read: the last written, which tend to
 * converge last.
 */
export const MAX_RECHECKED = 10;
/** A member that responds later than this many rounds is not waited for. */
export const KEPT_ROUNDS = 100;

export class DataRound {
  readonly keys: readonly string[];
  readonly differing = new Set<string>();
  readonly #first = new Map<string, string>();

  constructor(keys: readonly string[]) {
    this.keys = keys;
  }

  /** Takes one member's values, and returns those that differ. */
  differences(values: ReadonlyMap<string, Data>): [string, Data][] {
    return [...values].filter(([key, value]) => {
      const text = canonicalJson(value);
      if (!this.#first.has(key)) this.#first.set(key, text);
      if (this.#first.get(key) === text) return false;
      this.differing.add(key);
      return true;
    });
  }
}

export class DataRounds {
  readonly #rounds = new Map<number, DataRound>();
  #latest: DataRound | undefined;
  #sweptAt = -Infinity;
  #wasSweep = false;
  #hasChanged = false;
  readonly #writtenSinceRound = new Set<string>();

  /** Call when a write ends or a member starts: keys that were equal may differ again. */
  change(writtenKey?: string): void {
    this.#hasChanged = true;
    if (writtenKey !== undefined) this.#writtenSinceRound.add(writtenKey);
  }

  /**
   * Returns a round. The first member that is polled in it decides which of `keys`, last written last, all members
   * read.
   */
  roundOf(number: number, keys: readonly string[], isFull: boolean, now: number): DataRound {
    const known = this.#rounds.get(number);
    if (known !== undefined) return known;
    const differing = keys.filter((key) => this.#latest?.differing.has(key) || this.#writtenSinceRound.has(key));
    const needsConfirming = !this.#wasSweep && differing.length === 0 && this.#latest?.keys.length !== 0;
    const isSweepDue = this.#hasChanged || needsConfirming || now - this.#sweptAt >= SWEEP_EVERY_NS;
    this.#wasSweep = isFull || isSweepDue;
    this.#writtenSinceRound.clear();
    if (this.#wasSweep) {
      this.#hasChanged = false;
      this.#sweptAt = now;
    }
    this.#latest = new DataRound(this.#wasSweep ? keys : differing.slice(-MAX_RECHECKED));
    this.#rounds.set(number, this.#latest).delete(number - KEPT_ROUNDS);
    return this.#latest;
  }
}
