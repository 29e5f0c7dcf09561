/** The test of times and costs: Welch's t on one logarithm for each cluster. */
import { meanOf, sumOf } from '../../../util/statistics.ts';
import { studentT, studentTail } from '../student-t.ts';
import { type Sample, SIDES, type Signal } from './signal.ts';

/** One outlier defeats an ordinary t-test. So one of 7 to 13 typical values is trimmed at each end (Yuen). */
const TRIM = 0.15;

interface Estimate {
  readonly rise: number;
  readonly error: number;
  readonly degrees: number;
}

export interface Shift extends Estimate {
  /** The old build's value. */
  readonly base: number;
  /** Each cluster's value. */
  readonly values: readonly [before: readonly number[], after: readonly number[]];
  readonly varies: boolean;
  /** One-sided p-values. */
  readonly higherP: number;
  readonly lowerP: number;
  /** Returns the change, in the metric's unit, that the true one exceeds with this probability. */
  bound(level: number): number;
}

function centreOf(values: readonly number[], trim: number) {
  const cut = Math.floor(trim * values.length);
  const kept = values.toSorted((a, b) => a - b).slice(cut, values.length - cut);
  const winsorized = values.map((value) => Math.min(kept.at(-1) ?? 0, Math.max(kept[0] ?? 0, value)));
  const middle = meanOf(winsorized);
  return { mean: meanOf(kept), size: kept.length, squares: sumOf(winsorized.map((value) => (value - middle) ** 2)) };
}

/** Estimates the sum of the groups' means. Each has its own variance, and the degrees of freedom are Welch's. */
function estimateOf(groups: readonly (readonly number[])[], trim: number): Estimate {
  const centres = groups.map((group) => centreOf(group, trim));
  const rise = sumOf(centres.map(({ mean }) => mean));
  if (centres.some(({ size }) => size < 2)) return { rise, error: Infinity, degrees: 1 };
  const parts = centres.map(({ squares, size }) => ({ variance: squares / (size * (size - 1)), degrees: size - 1 }));
  const variance = sumOf(parts.map((part) => part.variance));
  // Without any variance, the groups count alike.
  const degrees =
    1 / sumOf(parts.map((part) => (variance ? part.variance / variance : 1 / parts.length) ** 2 / part.degrees));
  return { rise, error: Math.sqrt(variance), degrees };
}

const present = (values: readonly number[]): number[] => values.filter((value) => !Number.isNaN(value));

/** A cluster without a sample has the value NaN. `isSame`: no pair differs. */
function compare(a: readonly number[], b: readonly number[], pairs: number, trim: number) {
  const differences = present(b.slice(0, pairs).map((value, pair) => value - (a[pair] ?? Number.NaN)));
  const separate = estimateOf([present(b), present(a).map((value) => -value)], trim);
  const paired = estimateOf([differences], trim);
  // Pairs remove what a seed does to a single fault. Over many faults that evens out, and they only cost degrees.
  const isPaired = differences.length > 1 && differences.length === Math.min(present(a).length, present(b).length);
  return {
    ...(isPaired && 2 * paired.error <= separate.error ? paired : separate),
    isSame: isPaired && differences.every((each) => Math.abs(each) < 1e-12),
  };
}

/** Both sides need a sample. The first `pairs` runs of each side share their seeds. */
export function testShift(signal: Pick<Signal, 'before' | 'after' | 'test' | 'figure'>, pairs: number): Shift {
  // The offset gives zero a logarithm, and keeps the ratios of negligible values small.
  const offset = signal.figure.least || 1;
  const all = SIDES.flatMap((side) => signal[side].flat().map(({ value }) => value));
  // A far larger value for what never completed would inflate the variance, and so weaken the evidence.
  const never = 2 * all.reduce((max, value) => (value < Infinity ? Math.max(max, value) : max), offset) + offset;
  const shifted = (run: readonly Sample[]): number[] => run.map(({ value }) => Math.min(never, value) + offset);
  const isMean = signal.test === 'mean';
  const clusterOf = (run: readonly Sample[]): number =>
    isMean ? meanOf(shifted(run)) : Math.exp(meanOf(shifted(run).map(Math.log)));
  const [before = [], after = []] = SIDES.map((side) => signal[side].map(clusterOf));
  // The logarithm of a mean is linear in the clusters' means, to first order.
  const logsOf = (values: readonly number[], mean = meanOf(present(values))): number[] =>
    values.map((value) => (isMean ? Math.log(mean) + value / mean - 1 : Math.log(value)));
  const trim = isMean ? 0 : TRIM;
  const { rise, error, degrees, isSame } = compare(logsOf(before), logsOf(after), pairs, trim);
  const level = Math.exp(centreOf(present(logsOf(before)), trim).mean);
  // A few very slow clusters raise the logarithm of a mean far more than its error, so the plain means must differ too.
  const plain = isMean ? compare(before, after, pairs, trim) : { rise, error };
  const size = Math.min(Math.abs(rise / error), Math.abs(plain.rise / plain.error));
  const t = Math.abs(rise) < 1e-12 ? 0 : Math.sign(rise) * (size || 0);
  return {
    rise,
    error,
    degrees,
    base: level - offset,
    values: [present(before).map((value) => value - offset), present(after).map((value) => value - offset)],
    varies: new Set(all).size > 1 && !isSame,
    higherP: studentTail(t, degrees),
    lowerP: studentTail(-t, degrees),
    bound: (chance) => level * Math.expm1(rise + (chance === 0.5 ? 0 : studentT(degrees, chance) * error)),
  };
}
