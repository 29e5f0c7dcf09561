/**
 * Fits a metric by least squares. A few runs cannot tell all shapes apart, so each shape is weighted by its posterior
 * probability. The prediction is their median, and their disagreement is part of its interval.
 */
import { Matrix, QrDecomposition } from 'ml-matrix';
import { meanOf, sumOf } from '../../util/statistics.ts';
import type { Point } from './load.ts';

export interface Sample extends Point {
  /** One for each run. */
  readonly values: readonly number[];
  /** The value without the load, if that was measured. */
  readonly idle?: number | undefined;
}

export type Term = (point: Point) => number;

/** A sum of terms with positive coefficients. */
export interface Shape {
  readonly name: string;
  readonly prior: number;
  readonly terms: readonly Term[];
  /** The protocol is known to have these terms, so they need no evidence. */
  readonly isKnown?: true;
  /** Defaults to the number of terms. */
  readonly minSamples?: number;
}

export interface Prediction {
  readonly value: number;
  /** The range in which one run is expected. */
  readonly low: number;
  readonly high: number;
  /** The part of `value` that remains without the load, if that was measured. */
  readonly idle?: number | undefined;
}

export interface Curve {
  /** That of the most probable shape. */
  readonly name: string;
  at(point: Point): Prediction;
}

/** The assumed scatter counts as much as this many residuals. */
const PRIOR_DEGREES = 3;
/** A term whose coefficient has fewer standard errors is noise, which would dominate far from the samples. */
const MIN_ERRORS = 1.5;
/** The odds of a further term, as a multiple of the relative scatter: noise lets it take more values that fit. */
const TERM_ODDS = 4;
const MIN_PROBABILITY = 0.002;

const dot = (a: readonly number[], b: readonly number[]): number =>
  a.reduce((sum, value, index) => sum + value * (b[index] ?? 0), 0);

/** Returns the shapes that the samples allow, the most probable first. `minScatter` is relative. */
export function fitShapes(samples: readonly Sample[], shapes: readonly Shape[], minScatter: number) {
  const largest = Math.max(...samples.map(({ members }) => members));
  const floor = 0.05 * Math.max(...samples.flatMap(({ values }) => values)) || 1;
  const scaleOf = ({ values }: Sample): number => Math.max(meanOf(values), floor);
  const deviations = samples.flatMap((each) =>
    each.values.map((value) => (value - meanOf(each.values)) / scaleOf(each)),
  );
  const betweenRuns = dot(deviations, deviations) / Math.max(1, deviations.length - samples.length);
  // Errors are relative. A shape may miss a small cluster by more, and its runs average over fewer members.
  const varianceAt = (members: number): number =>
    minScatter ** 2 * (largest / members) ** 1.5 +
    ((betweenRuns * samples.length) / deviations.length) * Math.sqrt(largest / members);
  const assumed = varianceAt(largest);
  const rows = samples.map((point) => ({
    point,
    weight: Math.sqrt(assumed / varianceAt(point.members)) / scaleOf(point),
  }));
  const targets = rows.map(({ point, weight }) => weight * meanOf(point.values));

  const fits = shapes.flatMap(({ name, prior, terms, isKnown, minSamples = terms.length }) => {
    if (minSamples > rows.length) return [];
    const design = rows.map(({ point, weight }) => terms.map((term) => weight * term(point)));
    const qr = new QrDecomposition(design);
    if (!qr.isFullRank()) return [];
    const inverse = qr.solve(Matrix.eye(rows.length));
    const coefficients = inverse.mmul(Matrix.columnVector(targets)).to1DArray();
    const covariance = inverse.mmul(inverse.transpose()).to2DArray();
    const isNoise = (value: number, at: number) =>
      value < (isKnown ? 0 : MIN_ERRORS) * Math.sqrt(assumed * (covariance[at]?.[at] ?? 0));
    if (terms.length > 1 && coefficients.some(isNoise)) return [];
    const residuals = design.map((row, at) => dot(row, coefficients) - (targets[at] ?? 0));
    const squares = PRIOR_DEGREES * assumed + dot(residuals, residuals);
    const variance = squares / (PRIOR_DEGREES + rows.length - terms.length);
    const odds = Math.min(0.5, TERM_ODDS * Math.sqrt(variance)) ** terms.length;
    const at = (point: Point) => {
      const x = terms.map((term) => term(point));
      const value = Math.max(0, dot(x, coefficients));
      const leverage = sumOf(covariance.map((row, i) => (x[i] ?? 0) * dot(row, x))) / Math.max(value, floor) ** 2;
      return { value, variance: betweenRuns + variance * (1 + leverage) };
    };
    return { name, at, weight: prior * odds * (squares / assumed) ** (-(PRIOR_DEGREES + rows.length) / 2) };
  });
  const total = sumOf(fits.map(({ weight }) => weight));
  return fits
    .map((fit) => ({ ...fit, weight: fit.weight / total }))
    .filter(({ weight }) => weight >= MIN_PROBABILITY)
    .sort((a, b) => b.weight - a.weight);
}

export function fitCurve(...given: Parameters<typeof fitShapes>): Curve {
  const fits = fitShapes(...given);
  const total = sumOf(fits.map(({ weight }) => weight));
  const at = (point: Point): Prediction => {
    const all = fits.map(({ weight, at }) => ({ weight: weight / total, ...at(point) }));
    all.sort((a, b) => a.value - b.value);
    const quantile = (fraction: number): number => {
      let below = 0;
      for (const { weight, value } of all) {
        below += weight;
        if (below >= fraction) return value;
      }
      return 0;
    };
    const value = quantile(0.5);
    const scatter = 2 * Math.sqrt(sumOf(all.map(({ weight, variance }) => weight * variance)));
    const factor = (rival: number): number => (value > 0 ? Math.exp(Math.hypot(scatter, Math.log(rival / value))) : 1);
    return { value, low: value / factor(quantile(0.05)), high: value * factor(quantile(0.95)) };
  };
  return { name: fits[0]?.name ?? 'constant', at };
}

/** The errors of the parts are taken as independent. */
export function totalOf(parts: readonly Prediction[], factor = 1): Prediction {
  const value = factor * sumOf(parts.map((part) => part.value));
  const to = (end: 'low' | 'high'): number => factor * Math.hypot(...parts.map((part) => part[end] - part.value));
  const idle = parts.flatMap((part) => part.idle ?? []);
  return {
    value,
    low: value - to('low'),
    high: value + to('high'),
    idle: idle.length > 0 ? factor * sumOf(idle) : undefined,
  };
}
