/**
 * The PRNG of the lock-step models: sfc32 (Doty-Humphrey, PractRand), with four words of state and a dozen integer
 * operations per sample. The models take hundreds of millions of samples, for which the harness's regular PRNG is too
 * slow. It is seeded the same way, by splitting the seed by name.
 */
import { hash32 } from '../../../util/rng.ts';

const INVERSE_2_POW_32 = 1 / 4294967296;
/** After this many rounds every word of the seed has affected every word of the state. */
const WARM_UP_ROUNDS = 15;

export class FastRandom {
  #a: number;
  #b: number;
  #c: number;
  #count = 1;

  /** The same seed and names yield the same sequence. */
  constructor(seed: string, ...names: readonly (string | number)[]) {
    this.#a = hash32(seed, ...names, 'a') | 0;
    this.#b = hash32(seed, ...names, 'b') | 0;
    this.#c = hash32(seed, ...names, 'c') | 0;
    for (let i = 0; i < WARM_UP_ROUNDS; i++) this.#nextWord();
  }

  #nextWord(): number {
    const word = (((this.#a + this.#b) | 0) + this.#count) | 0;
    this.#count = (this.#count + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + word) | 0;
    return word;
  }

  /** Returns a uniform number in [0, 1), with 32 bits of resolution. */
  next(): number {
    return (this.#nextWord() >>> 0) * INVERSE_2_POW_32;
  }

  /**
   * Returns a uniform integer in [0, bound), with a bias below bound / 2^32. `bound` must be 1 to 2^21 to keep the
   * product exact.
   */
  int(bound: number): number {
    return ((this.#nextWord() >>> 0) * bound * INVERSE_2_POW_32) | 0;
  }
}
