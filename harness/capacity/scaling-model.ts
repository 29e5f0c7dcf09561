/** Fits how a metric grows with cluster size. */

export type ScalingModelName =
  | 'constant'
  | 'log n'
  | 'log n in steps'
  | 'whole states'
  | 'linear'
  | 'quadratic'
  | 'inverse'
  | 'inverse and linear';

export interface ScalingModel {
  readonly name: ScalingModelName;
  at(members: number): number;
  /** The range of this model and of those that fit about as well. */
  rangeAt(members: number): readonly [min: number, max: number];
}

export interface ScalingPoint {
  readonly members: number;
  readonly value: number;
}

type Term = (members: number) => number;

/** A sum of terms. Only the coefficient of the first, the offset, may be negative. */
interface Shape {
  readonly name: ScalingModelName;
  /** It replaces the best shape so far only if its error is below this fraction of that shape's. */
  readonly maxErrorRatio: number;
  readonly terms: readonly Term[];
  /** It can replace another shape only if its last term makes up this fraction of the value at the largest size. */
  readonly minShare?: number;
  /** It widens no interval unless it is chosen. */
  readonly isUnlikely?: true;
}

/** The data cannot rule out a shape whose error is below this multiple of the chosen shape's. */
const RIVAL_ERROR_RATIO = 1.5;

const one: Term = () => 1;
const inverse: Term = (members) => 1 / members;
const CONSTANT: Shape = { name: 'constant', maxErrorRatio: 0.6, terms: [one] };
const LOG: Shape = { name: 'log n', maxErrorRatio: 0.6, terms: [one, Math.log] };
const INVERSE: Shape = { name: 'inverse', maxErrorRatio: 0.6, terms: [one, inverse] };
/** A line needs more evidence, since a wrong one is far off at ten times the size. */
const LINEAR: Shape = { name: 'linear', maxErrorRatio: 0.3, minShare: 0.25, terms: [one, (members) => members] };

/** Each member sends a state that grows with the cluster to every other. */
const QUADRATIC: Shape = {
  name: 'quadratic',
  maxErrorRatio: 0.3,
  minShare: 0.15,
  isUnlikely: true,
  terms: [(members) => members - 1, (members) => members * (members - 1)],
};

/** The candidates for each kind of metric, the presumed one first. */
export const SHAPES = {
  /** Gossip needs log n rounds to reach n members. */
  latency: [LOG, CONSTANT, { ...LINEAR, maxErrorRatio: 0.1, isUnlikely: true }],
  /** SWIM's suspicion timeout is an integer number of protocol periods. */
  steppedLatency: [
    { ...LOG, name: 'log n in steps', terms: [one, (members) => Math.ceil(Math.log(members + 1))] },
    CONSTANT,
  ],
  /** A member that restarts exchanges state with, or about, every other one. */
  peak: [LINEAR, { ...LOG, maxErrorRatio: 0.3 }, { ...CONSTANT, maxErrorRatio: 0.3 }],
} as const satisfies Record<string, readonly Shape[]>;

/**
 * Returns the candidates for the mean of one kind of message. Traffic among a fixed number of servers falls as 1/n per
 * member. A full-state sync grows with n, and `intervalScale` is the factor by which it becomes less frequent.
 */
export function meanShapes(intervalScale?: Term): readonly Shape[] {
  const state: Term = (members) => members / (intervalScale?.(members) ?? 1);
  const syncs: Term = (members) => state(members) / members;
  const withServers = (maxErrorRatio: number): Shape[] => [
    { name: 'inverse and linear', maxErrorRatio, terms: [one, inverse, state] },
    { name: 'inverse and linear', maxErrorRatio: maxErrorRatio / 3, terms: [inverse, state] },
  ];
  if (intervalScale === undefined)
    return [CONSTANT, LOG, INVERSE, LINEAR, QUADRATIC, ...withServers(0.3).map((shape) => ({ ...LINEAR, ...shape }))];
  // These messages are known to carry syncs, so a shape without them needs the evidence.
  const without = [CONSTANT, INVERSE].map((shape) => ({ ...shape, maxErrorRatio: 0.1 }));
  return [{ name: 'whole states', maxErrorRatio: 1, terms: [syncs, state] }, ...withServers(0.6), ...without];
}

/**
 * Fits each shape by least squares. The first that fits wins, unless another has a much smaller leave-one-size-out
 * error.
 */
export function fitScalingModel(points: readonly ScalingPoint[], shapes: readonly Shape[]): ScalingModel {
  const sizes = new Set(points.map(({ members }) => members));
  const largest = Math.max(...sizes);
  const modelOf = (shape: Shape) => {
    const coefficients = leastSquares(points, shape);
    const isPossible = sizes.size > shape.terms.length && coefficients.slice(1).every((each) => each >= 0);
    const at = curveOf(shape, coefficients);
    const growth = (coefficients.at(-1) ?? 0) * (shape.terms.at(-1)?.(largest) ?? 0);
    const isFaint = growth < (shape.minShare ?? 0) * at(largest);
    return { ...shape, isPossible, isFaint, at, error: leaveOneOutError(points, shape) };
  };
  const [first = modelOf(CONSTANT), ...others] = shapes.map(modelOf).filter(({ isPossible }) => isPossible);
  // Rounding errors must not decide between shapes that both fit exactly.
  const negligible = 1e-12 * points.reduce((sum, { members, value }) => sum + members * value ** 2, 0);
  const { name, at, error } = others.reduce(
    (best, model) => (!model.isFaint && model.error + negligible < model.maxErrorRatio * best.error ? model : best),
    first,
  );
  const rivals = [first, ...others].filter(
    (model) => !model.isUnlikely && model.error + negligible < RIVAL_ERROR_RATIO * error,
  );
  const rangeAt = (members: number) => {
    const values = [at(members), ...rivals.map((model) => model.at(members))];
    return [Math.min(...values), Math.max(...values)] as const;
  };
  return { name, at, rangeAt };
}

function curveOf({ terms }: Shape, coefficients: readonly number[]): ScalingModel['at'] {
  return (members) =>
    Math.max(
      0,
      terms.reduce((sum, term, i) => sum + (coefficients[i] ?? 0) * term(members), 0),
    );
}

/**
 * Weights each point by its size: a larger cluster averages over more members, and is nearer to the sizes to predict.
 */
function leastSquares(points: readonly ScalingPoint[], { terms }: Shape): number[] {
  const sumOf = (of: (point: ScalingPoint) => number): number =>
    points.reduce((sum, point) => sum + point.members * of(point), 0);
  const normalEquations = terms.map((row) => [
    ...terms.map((column) => sumOf(({ members }) => row(members) * column(members))),
    sumOf(({ members, value }) => row(members) * value),
  ]);
  return solve(normalEquations);
}

/**
 * Solves a positive semi-definite system, given as its augmented matrix. An unknown that it does not determine is 0.
 */
export function solve([first, ...rest]: readonly (readonly number[])[]): number[] {
  if (first === undefined) return [];
  const [pivot = 0, ...pivotRow] = first;
  const eliminated = rest.map(([lead = 0, ...row]) =>
    row.map((value, i) => {
      const reduced = pivot === 0 ? value : value - (lead / pivot) * (pivotRow[i] ?? 0);
      return Math.abs(reduced) < 1e-10 * Math.abs(value) ? 0 : reduced;
    }),
  );
  const others = solve(eliminated);
  const known = others.reduce((sum, value, i) => sum + value * (pivotRow[i] ?? 0), 0);
  return [pivot === 0 ? 0 : ((pivotRow.at(-1) ?? 0) - known) / pivot, ...others];
}

function leaveOneOutError(points: readonly ScalingPoint[], shape: Shape): number {
  let error = 0;
  for (const size of new Set(points.map(({ members }) => members))) {
    const others = points.filter(({ members }) => members !== size);
    const predicted = curveOf(shape, leastSquares(others, shape))(size);
    for (const { members, value } of points) if (members === size) error += members * (value - predicted) ** 2;
  }
  return error;
}
