/**
 * Fits a metric to members, rate and message size. A dozen points cannot tell all shapes apart, so the prediction is an
 * average over shapes, weighted by how well each fits, and their disagreement is part of its error.
 */
import type { Point } from './load.ts';
import { solve } from './scaling-model.ts';

export interface Sample extends Point {
  readonly value: number;
}

/** `error` is the standard deviation of one run's logarithm. */
export type Fit = (point: Point) => { readonly value: number; readonly error: number };

export type FitKind = 'bandwidth' | 'cpu' | 'memory' | 'latency';

type BySize = readonly [prior: number, (members: number) => number];

interface Shape {
  readonly prior: number;
  terms(members: number, rate: number, bytes: number): number[];
  /** If set, the terms add up to the logarithm of the value over this factor, and may be negative. */
  readonly factor?: BySize[1];
}

/** The relative scatter of runs, which a closer fit does not disprove. */
const MIN_SCATTER = { bandwidth: 0.02, cpu: 0.07, memory: 0.04, latency: 0.12 } as const;
/** The prior odds of each further term. */
const TERM_ODDS = 0.4;
const MAX_SHAPES = 60;

/** Beside a constant: heartbeats to every peer, gossip of log n rounds, or a table of all members to every peer. */
const IDLE: readonly BySize[] = [
  [1, (n) => n - 1],
  [0.5, Math.log],
  [0.1, (n) => n * (n - 1)],
];

/**
 * What one message costs the mean member. A limit on replicas or peers is considered only if the `largest` measured
 * cluster exceeds it. Otherwise it would fit as well as no limit, and lower the estimate without evidence.
 */
const perMessage = (largest: number): BySize[] => [
  // Every member handles it once, or every member but its origin.
  [1, () => 1],
  [1, (n) => (n - 1) / n],
  // A fixed number of members handle it, with or without a hop to its owner.
  [1, (n) => 1 / n],
  [0.5, (n) => (n - 1) / n ** 2],
  [0.3, (n) => (n - 0.4) / n ** 2],
  // The same with more replicas than the smallest clusters have members.
  ...[4, 5, 6, 7, 8]
    .filter((replicas) => replicas < largest)
    .map((replicas): BySize => [0.1, (n) => (Math.min(n, replicas) - 1) / n]),
  // Every member handles it, and its origin has more to do.
  [0.3, (n) => 1 + 2 / n],
  [0.3, (n) => 1 + 8 / n],
  // Members forward it: log n times, to all peers, or to a bounded number of them.
  [0.5, Math.log],
  [0.5, (n) => n - 1],
  [0.3, (n) => (n - 1) ** 2 / n],
  ...[3, 5, 8]
    .filter((degree) => degree < largest - 1)
    .map((degree): BySize => [0.3, (n) => Math.min(n - 1, degree) - 1 + 1 / n]),
  [0.3, (n) => (n - 1) / (n + 5)],
];

/** Batching makes a message cheaper at a higher rate, and a heap grows more slowly than the load. */
const RATE_POWERS = { bandwidth: [1, 0.85], cpu: [1, 0.8, 0.6], memory: [1, 0.5] } as const;

/** An idle part, a part for each message, and a part for each byte. */
const costShapes = (kind: keyof typeof RATE_POWERS, costs: readonly BySize[]): Shape[] =>
  RATE_POWERS[kind].flatMap((power) =>
    IDLE.flatMap(([idlePrior, idle]) =>
      costs.flatMap(([messagePrior, message]) =>
        costs.map(([bytePrior, byte]) => ({
          prior: idlePrior * bytePrior * (message === byte ? 1 : 0.1 * messagePrior),
          terms: (n: number, rate: number, bytes: number) => [
            1,
            idle(n),
            message(n) * rate ** power,
            byte(n) * (rate * bytes) ** (kind === 'memory' ? power : 1),
          ],
        })),
      ),
    ),
  );

/** Latency grows with the number of hops, or with the number of peers that are served in turn. */
const LATENCY_GROWTH: readonly BySize[] = [
  [1, Math.log],
  ...[0, 0.25, 0.5, 0.75, 1, 1.25, 1.5, 2].map((power): BySize => [power > 1 ? 0.3 : 1, (n) => n ** power]),
];

/** A higher rate can raise latency, by queueing, or lower it, by filling batches sooner. */
const latencyShapes = (): Shape[] =>
  LATENCY_GROWTH.flatMap(([prior, factor]) =>
    [() => 0, Math.log1p, Math.sqrt].flatMap((byRate) =>
      [() => 0, Math.sqrt].map(
        (bySize): Shape => ({ prior, factor, terms: (_, rate, bytes) => [1, byRate(rate), bySize(bytes)] }),
      ),
    ),
  );

const sumOf = <Each>(all: readonly Each[], read: (each: Each, index: number) => number): number =>
  all.reduce((sum, each, index) => sum + read(each, index), 0);
const dot = (a: readonly number[], b: readonly number[]): number => sumOf(a, (value, i) => value * (b[i] ?? 0));

/** Minimizes the relative errors. Larger clusters count for more, since they are nearer to the sizes to predict. */
function fitShape({ prior, terms, factor }: Shape, samples: readonly Sample[], minScatter: number) {
  const termsAt = ({ members, ratePerSecond = 0, messageBytes = 0 }: Point) =>
    terms(members, ratePerSecond, messageBytes);
  const meanSize = sumOf(samples, ({ members }) => members) / samples.length;
  const rows = samples.map(({ value, ...point }) => ({
    weight: point.members / meanSize,
    x: termsAt(point).map((term) => (factor ? term : term / value)),
    y: factor ? Math.log(value / factor(point.members)) : 1,
  }));
  const columns = (rows[0]?.x ?? []).map((_, i) => rows.map(({ x, weight }) => (x[i] ?? 0) * Math.sqrt(weight)));
  const targets = rows.map(({ y, weight }) => y * Math.sqrt(weight));
  const products = columns.map((a) => columns.map((b) => dot(a, b)));
  const dropped = new Set<number>();
  const solveFor = (right: readonly number[]): number[] =>
    solve(
      products.map((row, i) => [...row, right[i] ?? 0].map((each, j) => (dropped.has(i) || dropped.has(j) ? 0 : each))),
    );
  const moments = columns.map((column) => dot(column, targets));
  let coefficients = solveFor(moments);
  // No part of a cost is negative.
  while (factor === undefined && coefficients.some((each) => each < 0)) {
    const parts = coefficients.map((each, i) => each * (moments[i] ?? 0));
    dropped.add(parts.indexOf(Math.min(...parts)));
    coefficients = solveFor(moments);
  }
  const used = coefficients.filter((each) => each !== 0).length;
  const squares = sumOf(rows, ({ x, y, weight }) => weight * (dot(x, coefficients) - y) ** 2);
  const variance = minScatter ** 2 + squares / Math.max(1, samples.length - used - 1);
  return {
    // Repeated runs share the error of the shape, so their number counts only up to a point.
    weight:
      prior *
      TERM_ODDS ** used *
      (1 + squares / samples.length / minScatter ** 2) ** (-Math.min(samples.length, 12) / 2),
    at(point: Point) {
      const x = termsAt(point);
      const sum = dot(x, coefficients);
      const leverage = Math.max(0, dot(x, solveFor(x))) / (factor ? 1 : sum ** 2);
      return {
        log: factor ? sum + Math.log(factor(point.members)) : Math.log(sum),
        variance: variance * (1 + leverage),
      };
    },
  };
}

export function fitLoad(kind: FitKind, samples: readonly Sample[]): Fit {
  const max = Math.max(...samples.map(({ value }) => value));
  if (max === 0) return () => ({ value: 0, error: 0 });
  const positive = samples.map((sample) => ({ ...sample, value: sample.value || max / 100 }));
  const largest = Math.max(...samples.map(({ members }) => members));
  const fits = (kind === 'latency' ? latencyShapes() : costShapes(kind, perMessage(largest)))
    .map((shape) => fitShape(shape, positive, MIN_SCATTER[kind]))
    .sort((a, b) => b.weight - a.weight)
    .slice(0, MAX_SHAPES);
  const total = sumOf(fits, ({ weight }) => weight);
  return (point) => {
    const all = fits.map(({ weight, at }) => ({ share: weight / total, ...at(point) }));
    const mean = sumOf(all, ({ share, log }) => share * log);
    const variance = sumOf(all, ({ share, log, variance }) => share * (variance + (log - mean) ** 2));
    return { value: Math.exp(mean), error: Math.sqrt(variance) };
  };
}
