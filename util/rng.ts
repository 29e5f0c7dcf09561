/**
 * One seed, split by name. Every source of randomness in a run is `split(seed, ...names)`, so that consuming one stream
 * never changes another. Random values on a link depend only on seed, link, message index and purpose, so that removing
 * one fault from a plan does not change the others.
 */
import { xoroshiro128plusFromState } from 'pure-rand/generator/xoroshiro128plus';

/** Hashes a string to 128 well-mixed bits with cyrb128 (four lanes of multiply-xorshift). */
export function hash128(text: string): [number, number, number, number] {
  let h1 = 1779033703;
  let h2 = 3144134277;
  let h3 = 1013904242;
  let h4 = 2773480762;
  for (let i = 0; i < text.length; i++) {
    const k = text.charCodeAt(i);
    h1 = h2 ^ Math.imul(h1 ^ k, 597399067);
    h2 = h3 ^ Math.imul(h2 ^ k, 2869860233);
    h3 = h4 ^ Math.imul(h3 ^ k, 951274213);
    h4 = h1 ^ Math.imul(h4 ^ k, 2716044179);
  }
  h1 = Math.imul(h3 ^ (h1 >>> 18), 597399067);
  h2 = Math.imul(h4 ^ (h2 >>> 22), 2869860233);
  h3 = Math.imul(h1 ^ (h3 >>> 17), 951274213);
  h4 = Math.imul(h2 ^ (h4 >>> 19), 2716044179);
  h1 ^= h2 ^ h3 ^ h4;
  return [h1 | 0, (h2 ^ h1) | 0, (h3 ^ h1) | 0, (h4 ^ h1) | 0];
}

/** Joins the seed and names with length prefixes, so that different lists never give the same text. */
function label(seed: string, names: readonly (string | number)[]): string {
  let text = `${seed.length}:${seed}`;
  for (const name of names) {
    const part = String(name);
    text += `/${part.length}:${part}`;
  }
  return text;
}

/** Returns a generator for the given names under the seed. The same names give the same sequence. */
export function split(seed: string, ...names: readonly (string | number)[]) {
  const state = hash128(label(seed, names));
  // An all-zero state would stay zero.
  if ((state[0] | state[1] | state[2] | state[3]) === 0) state[0] = 1;
  const generator = xoroshiro128plusFromState(state);
  const next = (): number => (generator.next() >>> 0) / 4294967296;
  const int = (bound: number): number => Math.floor(next() * bound);
  // Structurally a `Random` (impl/protocol.ts), which util may not import.
  return {
    next,
    int,
    sample<T>(items: readonly T[], count: number): T[] {
      const rest = items.slice();
      const size = Math.min(count, rest.length);
      for (let i = 0; i < size; i++) {
        const j = i + int(rest.length - i);
        const swap = rest[i] as T;
        rest[i] = rest[j] as T;
        rest[j] = swap;
      }
      rest.length = size;
      return rest;
    },
    shuffle<T>(items: T[]): T[] {
      for (let i = items.length - 1; i > 0; i--) {
        const j = int(i + 1);
        const swap = items[i] as T;
        items[i] = items[j] as T;
        items[j] = swap;
      }
      return items;
    },
  };
}

/** Hashes a seed and names to an unsigned 32-bit integer. */
export function hash32(seed: string, ...names: readonly (string | number)[]): number {
  return streamKeyOf(seed, ...names) >>> 0;
}

/**
 * Returns the key of a random stream for `randomAt`. It is signed, because V8 stores such integers inline and boxes
 * larger ones.
 */
export function streamKeyOf(seed: string, ...names: readonly (string | number)[]): number {
  return hash128(label(seed, names))[0];
}

/**
 * Returns a uniform number in [0, 1) that depends only on `key` (from `streamKeyOf`) and `index` (murmur3's finalizer,
 * twice).
 */
export function randomAt(key: number, index: number): number {
  let h = Math.imul(key ^ (index | 0), 0x9e3779b1) ^ Math.imul((index / 4294967296) | 0, 0x85ebca77);
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  h ^= h >>> 16;
  h = (h + key) | 0;
  h = Math.imul(h ^ (h >>> 16), 0x21f0aaad);
  h = Math.imul(h ^ (h >>> 15), 0x735a2d97);
  h ^= h >>> 15;
  return (h >>> 0) / 4294967296;
}
