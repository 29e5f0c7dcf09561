/**
 * Lock-step averaging: how fast the variance of the estimates falls under each pair selection strategy (Jelasity,
 * Montresor and Babaoglu 2005, section 4), and how fast push-sum's potential falls (Kempe, Dobra and Gehrke 2003).
 */
import { FastRandom } from './fast-random.ts';
import { pickPartners } from './partners.ts';
import { type Moments, moments } from './statistics.ts';

export const PAIRINGS = ['random', 'sequential', 'matching', 'push-sum'] as const;
export type LockStepPairing = (typeof PAIRINGS)[number];

export interface AveragingRequest {
  readonly n: number;
  readonly pairs: LockStepPairing;
  readonly runs: number;
  readonly seed: string;
  /** Cycles per run. */
  readonly cycles: number;
}

export interface AveragingOutcome {
  /** Factor by which a cycle multiplies the variance (push-sum: the potential), over all cycles of all runs. */
  readonly varianceFactor: Moments;
  /** The variance reduction factor of each cycle, over all runs. */
  readonly byCycle: readonly Moments[];
}

/** Simulates averaging. Deterministic for a given request. */
export function simulateAveraging(request: AveragingRequest): AveragingOutcome {
  const { n, pairs, runs, seed, cycles } = request;
  const factors: number[][] = Array.from({ length: cycles }, () => []);
  for (let run = 0; run < runs; run++) {
    const random = new FastRandom(seed, 'average', run);
    const runFactors = pairs === 'push-sum' ? pushSumFactors(n, cycles, random) : pairFactors(request, random);
    for (const [cycle, factor] of runFactors.entries()) factors[cycle]?.push(factor);
  }
  return { varianceFactor: moments(factors.flat()), byCycle: factors.map(moments) };
}

function pairFactors(request: AveragingRequest, random: FastRandom): number[] {
  const values = Float64Array.from({ length: request.n }, () => random.next() - 0.5);
  const order = Int32Array.from(values, (_, member) => member);
  const factors: number[] = [];
  let before = variance(values);
  for (let cycle = 0; cycle < request.cycles; cycle++) {
    runCycle(request.pairs, values, order, random);
    const after = variance(values);
    factors.push(after / before);
    before = after;
  }
  return factors;
}

/** Runs one cycle of about n exchanges, applied sequentially. */
function runCycle(
  pairs: LockStepPairing,
  values: Float64Array,
  order: Int32Array,

  random: FastRandom,
): void {
  const n = values.length;
  const partner = new Int32Array(1);
  if (pairs === 'matching') {
    // Two matchings give each member exactly two exchanges, which is the average in the other modes.
    for (let matching = 0; matching < 2; matching++) {
      shuffle(order, random);
      for (let i = 0; i + 1 < n; i += 2) average(values, order[i] as number, order[i + 1] as number);
    }
    return;
  }
  for (let i = 0; i < n; i++) {
    const initiator = pairs === 'random' ? random.int(n) : i;
    if (pickPartners(n, initiator, partner, random) > 0) average(values, initiator, partner[0] as number);
  }
}

function average(values: Float64Array, a: number, b: number): void {
  const mean = ((values[a] as number) + (values[b] as number)) / 2;
  values[a] = mean;
  values[b] = mean;
}

function shuffle(order: Int32Array, random: FastRandom): void {
  for (let i = order.length - 1; i > 0; i--) {
    const j = random.int(i + 1);
    const swap = order[i] as number;
    order[i] = order[j] as number;
    order[j] = swap;
  }
}

function variance(values: Float64Array): number {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / (values.length - 1);
}

/**
 * Push-sum (Kempe, Dobra and Gehrke 2003, section 2): in each cycle every member keeps half of its sum and of its
 * weight and sends the other half to a random partner. The speed of mixing does not depend on the inputs. It is
 * measured by the potential Φ, the sum over members i and origins j of (v_ij - w_i / n)². v_ij is the part of j's input
 * that i holds, and w_i = Σ_j v_ij is i's weight. Returns the factor by which each cycle multiplies the potential Φ.
 * Takes O(n²) memory, and O(n²) time per cycle.
 */
function pushSumFactors(n: number, cycles: number, random: FastRandom): number[] {
  let contributions = new Float64Array(n * n);
  let next = new Float64Array(n * n);
  for (let member = 0; member < n; member++) contributions[member * n + member] = 1;
  const partner = new Int32Array(1);
  const factors: number[] = [];
  let before = potential(contributions, n);
  for (let cycle = 0; cycle < cycles; cycle++) {
    for (let i = 0; i < contributions.length; i++) next[i] = (contributions[i] as number) / 2;
    for (let member = 0; member < n; member++) {
      const target = pickPartners(n, member, partner, random) > 0 ? (partner[0] as number) : member;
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
