/**
 * Turns a fit into a prediction with an interval, and tests it on the largest size, which the fit has then not seen.
 */

import { studentT } from '../slo/student-t.ts';
import { sumOf } from '../util/statistics.ts';
import type { ScalingModel } from './scaling-model.ts';

/** A fit needs three sizes, and its test a fourth. */
export const MIN_SIZES = 4;

export interface SizeSample {
  readonly members: number;
  /** One per run. */
  readonly values: readonly number[];
  readonly median: number;
}

export type Curve = Pick<ScalingModel, 'at' | 'rangeAt'>;

/** Fits the sizes up to `maxMembers`, with each value multiplied by `factor` of its size. */
export type Fitter = (maxMembers: number, factor: (members: number) => number) => Curve;

export interface Prediction {
  readonly value: number;
  /** The 95 % prediction interval of one run. */
  readonly low: number;
  readonly high: number;
}

/** The prediction of the largest size from the smaller ones. */
export interface HoldOut extends Prediction {
  readonly members: number;
  /** The median of the runs at that size. */
  readonly actual: number;
  /** Of the prediction, relative to `actual`. */
  readonly error: number;
  readonly isInside: boolean;
  readonly isWithinTolerance: boolean;
}

export interface ExtrapolationLimits {
  /** The least and the greatest ratio of prediction to actual value that passes the test. */
  readonly tolerance: readonly [min: number, max: number];
  /**
   * The relative error that the fitted shape is assumed to gain with each doubling of the size, even if the test shows
   * less.
   */
  readonly minDrift: readonly [down: number, up: number];
}

export interface Extrapolation {
  readonly holdOut: HoldOut;
  at(members: number): Prediction;
}

/** `samples` are ascending by size. Returns undefined if there are too few. */
export function extrapolate(
  samples: readonly SizeSample[],
  fitter: Fitter,
  limits: ExtrapolationLimits,
): Extrapolation | undefined {
  const largest = samples.at(-1);
  if (largest === undefined || samples.length < MIN_SIZES) return undefined;
  const predicted = predictorOf(samples.slice(0, -1), fitter, limits)(largest.members);
  return { holdOut: holdOutOf(predicted, largest, limits.tolerance), at: predictorOf(samples, fitter, limits) };
}

export function holdOutOf(
  predicted: Prediction,
  { members, median: actual }: SizeSample,
  [min, max]: ExtrapolationLimits['tolerance'],
): HoldOut {
  const ratio = predicted.value === actual ? 1 : predicted.value / actual;
  const isInside = actual >= predicted.low && actual <= predicted.high;
  return { ...predicted, members, actual, error: ratio - 1, isInside, isWithinTolerance: ratio >= min && ratio <= max };
}

const unchanged = (): number => 1;

/**
 * On a logarithmic scale, the interval has three parts: the scatter of the runs around the fit; the uncertainty of the
 * growth, from rival shapes and from fits to data that is tilted by as much as that scatter allows; and the error of
 * the shape, which adds up with each doubling beyond the samples.
 */
function predictorOf(
  samples: readonly SizeSample[],
  fitter: Fitter,
  { minDrift }: ExtrapolationLimits,
): (members: number) => Prediction {
  const { members: largest = 0, median = 0, values: last = [] } = samples.at(-1) ?? {};
  const curve = fitter(largest, unchanged);
  const runs = samples.flatMap(({ members, values }) => values.map((value) => ({ members, value })));
  // Keeps the logarithm of a value of 0 finite.
  const floor = 0.01 * Math.max(...runs.map(({ value }) => value)) || 1;
  const logRatio = (a: number, b: number): number => Math.log(Math.max(a, floor) / Math.max(b, floor));
  const degrees = Math.max(1, runs.length - 2);
  const squares = runs.map(({ members, value }) => members * logRatio(value, curve.at(members)) ** 2);
  const scatter = Math.sqrt((sumOf(squares) / sumOf(runs.map(({ members }) => members))) * (runs.length / degrees));
  const margin = studentT(degrees) * scatter;

  const centre = sumOf(runs.map(({ members }) => Math.log(members))) / runs.length;
  const tilt = margin / Math.sqrt(sumOf(runs.map(({ members }) => (Math.log(members) - centre) ** 2)));
  const tilted = [-tilt, tilt].map((slope) =>
    fitter(largest, (members) => Math.exp(slope * (Math.log(members) - centre))),
  );

  // What the fit on the smaller sizes misses at the largest, beyond the scatter.
  const previous = samples.at(-2)?.members ?? 0;
  const miss = samples.length < MIN_SIZES ? 0 : logRatio(fitter(previous, unchanged).at(largest), median);
  const excess = Math.sqrt(Math.max(0, miss ** 2 - (2 * scatter ** 2) / last.length));
  const drift = excess / Math.log2(largest / previous);

  return (members) => {
    const value = curve.at(members);
    const deviations = [...curve.rangeAt(members), ...tilted.map((other) => other.at(members))].map((other) =>
      logRatio(other, value),
    );
    const width = (growth: number, least: number): number =>
      Math.hypot(margin * Math.sqrt(1 + 1 / runs.length), growth) +
      Math.max(least, drift) * Math.max(0, Math.log2(members / largest));
    const [down, up] = [width(Math.min(0, ...deviations), minDrift[0]), width(Math.max(0, ...deviations), minDrift[1])];
    return { value, low: value * Math.exp(-down), high: value * Math.exp(up) };
  };
}
