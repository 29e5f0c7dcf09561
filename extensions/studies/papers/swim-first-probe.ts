/** Measures the time until a crashed member is first probed, using the SWIM implementation's own target selection. */

import { FastRandom } from '../../../harness/capacity/lockstep/fast-random.ts';
import { pickPartners } from '../../../harness/capacity/lockstep/partners.ts';
import { Rotation } from '../../../impl/primitives/rotation.ts';
import { split } from '../../../util/rng.ts';

export interface FirstProbe {
  /** Mean number of periods from a crash, at the end of any period, to the first probe of the crashed member. */
  readonly meanPeriods: number;
  /** The longest gap, in periods, between two probes of a target by the same member. 0 for random selection. */
  readonly longestGap: number;
}

/**
 * Averages over a hypothetical crash of every member after every period. The crashed member's own probes do not matter.
 */
export function probeRandomTargets(n: number, periods: number, seed: string): FirstProbe {
  const random = new FastRandom(seed, 'swim', 'random targets', n);
  const out = new Int32Array(1);
  const waits = new ProbeWaits(n, periods);
  for (let period = 0; period < periods; period++) {
    for (let member = 0; member < n; member++) {
      pickPartners(n, member, out, random);
      waits.probed(out[0] as number, period);
    }
  }
  return { meanPeriods: waits.mean(), longestGap: 0 };
}

/** Like `probeRandomTargets`, with SWIM's shuffled round-robin list. */
export function probeRotatedTargets(n: number, periods: number, seed: string): FirstProbe {
  const names = Array.from({ length: n }, (_, index) => `${index}`);
  const waits = new ProbeWaits(n, periods);
  let longestGap = 0;
  const members = names.map((name) => {
    const random = split(seed, 'swim', 'rotation', n, name);
    const rotation = new Rotation();
    for (const other of names) if (other !== name) rotation.add(other, random);
    // Start each member at a random position in its probe list, as at the time of a real crash.
    for (let step = random.int(n - 1); step > 0; step--) rotation.next(random);
    return { random, rotation, last: new Int32Array(n).fill(-1) };
  });
  for (let period = 0; period < periods; period++) {
    for (const { random, rotation, last } of members) {
      const target = Number(rotation.next(random));
      waits.probed(target, period);
      const before = last[target] as number;
      if (before >= 0) longestGap = Math.max(longestGap, period - before);
      last[target] = period;
    }
  }
  return { meanPeriods: waits.mean(), longestGap };
}

/** Accumulates, for every period and target, the wait until that target is next probed. */
class ProbeWaits {
  readonly #last: Int32Array;
  #sum = 0;
  #count = 0;

  constructor(n: number, periods: number) {
    this.#last = new Int32Array(n).fill(-1);
    if (periods < 1) throw new RangeError('at least one period');
  }

  probed(target: number, period: number): void {
    const gap = period - (this.#last[target] as number);
    // Hypothetical crashes in the periods since the last probe wait gap, gap - 1, ..., 1 periods.
    this.#sum += (gap * (gap + 1)) / 2;
    this.#count += gap;
    this.#last[target] = period;
  }

  mean(): number {
    return this.#sum / this.#count;
  }
}
