/** Partner selection for the lock-step models. */
import type { FastRandom } from './fast-random.ts';

export interface Partners {
  readonly n: number;
  /** Fills `out` with distinct, uniformly sampled partners of the member, and returns how many. */
  pick(member: number, out: Int32Array, random: FastRandom): number;
}

function contains(out: Int32Array, count: number, target: number): boolean {
  for (let i = 0; i < count; i++) if (out[i] === target) return true;
  return false;
}

/** A complete graph: every member can contact every other. */
export class CompletePartners implements Partners {
  readonly n: number;

  constructor(n: number) {
    this.n = n;
  }

  pick(member: number, out: Int32Array, random: FastRandom): number {
    const others = this.n - 1;
    const count = Math.min(out.length, others);
    for (let i = 0; i < count; i++) {
      let target: number;
      do {
        const sample = random.int(others);
        target = sample < member ? sample : sample + 1;
      } while (i > 0 && contains(out, i, target));
      out[i] = target;
    }
    return count;
  }
}
