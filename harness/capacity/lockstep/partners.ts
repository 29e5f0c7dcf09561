/** Partner selection for the lock-step models. */
import type { FastRandom } from './fast-random.ts';

function contains(out: Int32Array, count: number, target: number): boolean {
  for (let i = 0; i < count; i++) if (out[i] === target) return true;
  return false;
}

/** Fills `out` with distinct, uniformly sampled partners of one of `n` members, and returns how many. */
export function pickPartners(n: number, member: number, out: Int32Array, random: FastRandom): number {
  const count = Math.min(out.length, n - 1);
  for (let i = 0; i < count; i++) {
    let target: number;
    do {
      const sample = random.int(n - 1);
      target = sample < member ? sample : sample + 1;
    } while (contains(out, i, target));
    out[i] = target;
  }
  return count;
}
