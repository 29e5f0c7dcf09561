/**
 * How a metric changes with the rate and the message size. The effect is measured where one cluster ran under two
 * loads, so it includes batching, and it is assumed to be the same at every size.
 */
import { meanOf } from '../../util/statistics.ts';
import type { Prediction, Sample } from './fit.ts';
import { type Load, loadOf, valuesOf } from './load.ts';

const AXES = ['ratePerSecond', 'messageBytes'] as const;
type Axis = (typeof AXES)[number];
type Line = readonly (readonly [x: number, y: number])[];

/** Returns the factor from one load to another. */
export type LoadEffect = (from: Load, to: Load) => Prediction;

/** Where no runs show otherwise, the cost of operations is proportional to the load, and any other metric constant. */
export function loadEffectOf(samples: readonly Sample[], isProportional: boolean): LoadEffect {
  const power = Number(isProportional);
  const lines = AXES.map((axis) => [axis, lineOf(samples, axis, power)] as const);
  return (from, to) => {
    const factor = { value: 1, low: 1, high: 1 };
    for (const [axis, line] of lines) {
      const [a, b] = [from[axis], to[axis]];
      if (a === undefined || b === undefined) continue;
      const measured = valueOn(line, b, power) / valueOn(line, a, power);
      // Batching may be weaker in a larger cluster. Headers may outweigh a message of a size that did not run.
      const isUnknown = axis === 'messageBytes' && line.length < 2;
      const rivals = [measured, (b / a) ** power, ...(isUnknown ? [1] : [])];
      factor.value *= measured;
      factor.low *= Math.min(...rivals);
      factor.high *= Math.max(...rivals);
    }
    return factor;
  };
}

/** Chains the ratios between consecutive values of an axis. Each is from the largest cluster that shows it. */
function lineOf(samples: readonly Sample[], axis: Axis, power: number): Line {
  const largestFirst = samples.filter(({ values }) => meanOf(values) > 0).sort((a, b) => b.members - a.members);
  const groups = Map.groupBy(largestFirst, (each) => JSON.stringify([each.members, loadOf({ ...each, [axis]: 0 })]));
  const series = Array.from(groups.values(), (group) =>
    group.map((each) => [each[axis] ?? 0, meanOf(each.values)] as const).sort(([a], [b]) => a - b),
  );
  const line: [number, number][] = [];
  for (const x of valuesOf(samples, (each) => each[axis])) {
    const [previous, y] = line.at(-1) ?? [x, 1];
    const spanning = series.find((each) => each.some(([at]) => at <= previous) && each.some(([at]) => at >= x));
    const ratio = spanning ? valueOn(spanning, x, power) / valueOn(spanning, previous, power) : (x / previous) ** power;
    line.push([x, y * ratio]);
  }
  return line;
}

/** Interpolates linearly, and follows `power` beyond the ends. */
function valueOn(line: Line, x: number, power: number): number {
  const [below, above] = [line.findLast(([at]) => at <= x), line.find(([at]) => at > x)];
  if (below && above) return below[1] + ((above[1] - below[1]) * (x - below[0])) / (above[0] - below[0]);
  const [at, y] = below ?? above ?? [x, 1];
  return y * (x / at) ** power;
}
