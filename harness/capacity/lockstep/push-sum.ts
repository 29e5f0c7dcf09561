/**
 * Push-sum (Kempe, Dobra and Gehrke 2003, section 2): in each cycle every member keeps half of its sum and of its
 * weight and sends the other half to a random partner. The speed of mixing does not depend on the inputs. It is measured by the
 * potential Φ, the sum over members i and origins j of (v_ij - w_i / n)². v_ij is the part of j's input that i holds, and
 * w_i = Σ_j v_ij is i's weight.
 */
import type { FastRandom } from './fast-random.ts';
import type { Partners } from './partners.ts';

/** Returns the factor by which each cycle multiplies the potential Φ. Takes O(n²) memory, and O(n²) time per cycle. */
export function pushSumFactors(partners: Partners, cycles: number, random: FastRandom): number[] {
  const { n } = partners;
  let contributions = new Float64Array(n * n);
  let next = new Float64Array(n * n);
  for (let member = 0; member < n; member++) contributions[member * n + member] = 1;
  const partner = new Int32Array(1);
  const factors: number[] = [];
  let before = potential(contributions, n);
  for (let cycle = 0; cycle < cycles; cycle++) {
    for (let i = 0; i < contributions.length; i++) next[i] = (contributions[i] as number) / 2;
    for (let member = 0; member < n; member++) {
      const target = partners.pick(member, partner, random) > 0 ? (partner[0] as number) : member;
      for (let j = 0; j < n; j++) {
        const at = target * n + j;
        next[at] = (next[at] as number) + (contributions[member * n + j] as number) / 2;
      }
    }
    [contributions, next] = [next, contributions];
    const after = potential(contributions, n);
    factors.push(after / before);
    before = after;
  }
  return factors;
}

function potential(contributions: Float64Array, n: number): number {
  let sum = 0;
  for (let member = 0; member < n; member++) {
    const row = contributions.subarray(member * n, (member + 1) * n);
    let weight = 0;
    for (let j = 0; j < n; j++) weight += row[j] as number;
    const evenShare = weight / n;
    for (let j = 0; j < n; j++) sum += ((row[j] as number) - evenShare) ** 2;
  }
  return sum;
}
