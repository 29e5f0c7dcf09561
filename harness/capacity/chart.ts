/** The charts of `hearsay capacity`: one metric against cluster size. */
import type { Chart, Layers } from '../../reports/chart.ts';
import type { CapacityRow } from './rows.ts';

type Layer = Layers[number];

export interface CapacitySeries {
  readonly colour: string;
  readonly rows: readonly CapacityRow[];
}

export interface CapacityChart {
  readonly id: string;
  readonly label: string;
  readonly yTitle: string;
  readonly series: readonly CapacitySeries[];
}

/** Returns a logarithmic size axis. It is padded at both ends, so it has a width even for a single size. */
function sizeAxis(min: number, max: number, values: readonly number[]): Layer {
  return {
    field: 'members',
    type: 'quantitative',
    scale: { type: 'log', domain: [min / 1.15, max * 1.15], nice: false },
    axis: { title: 'members (logarithmic)', values, format: 'd', grid: false, labelFlush: 20, labelOverlap: false },
  };
}

/** Returns an axis from 0 to slightly above the largest value, usable for any field. */
function valueAxis(title: string, all: readonly number[]): (field: string) => Layer {
  const top = Math.max(...all, 0) || 1;
  return (field) => ({
    field,
    type: 'quantitative',
    scale: { domain: [0, top * 1.05], nice: false },
    axis: { title, tickCount: 5, format: ',~f' },
  });
}

const pointMark = (color: string, filled: boolean) => ({ type: 'point', color, filled, size: 40, opacity: 1 });

/** Draws medians as a line, the range of the runs as bars, and the theoretical values dashed in the same colour. */
export function capacityChart({ id, label, yTitle, series }: CapacityChart): Chart {
  const all = series.flatMap(({ rows }) => rows);
  const members = [...new Set(all.map((row) => row.members))].sort((a, b) => a - b);
  const [min = 2, max = min] = [members[0], members.at(-1)];
  const x = sizeAxis(min, max, members);
  const highest = all.map((row) => Math.max(row.max, row.expected ?? 0));
  const y = valueAxis(yTitle, highest);
  const layers = series.flatMap(({ colour, rows }): Layer[] => {
    const data = { values: rows.map((row) => ({ ...row })) };
    const theory = { values: data.values.filter((row) => row.expected !== null) };
    const median = { x, y: y('median') };
    const expected = { x, y: y('expected') };
    return [
      {
        data,
        mark: { type: 'rule', color: colour, opacity: 0.4, strokeWidth: 3 },
        encoding: { x, y: y('min'), y2: { field: 'max' } },
      },
      { data, mark: { type: 'line', color: colour, strokeWidth: 2 }, encoding: median },
      { data, mark: pointMark(colour, true), encoding: median },
      { data: theory, mark: { type: 'line', color: colour, strokeWidth: 1.8, strokeDash: [6, 4] }, encoding: expected },
      { data: theory, mark: pointMark(colour, false), encoding: expected },
    ];
  });
  return { id, label, heightPx: 200, layers };
}

export interface GrowthSeries {
  readonly colour: string;
  /** Ascending by size. */
  readonly points: readonly {
    readonly members: number;
    /** Null where there is only an interval. */
    readonly value: number | null;
    readonly low: number;
    readonly high: number;
    readonly isRun: boolean;
  }[];
}

export interface GrowthChart extends Omit<CapacityChart, 'series'> {
  readonly series: readonly GrowthSeries[];
  readonly isLogarithmic: boolean;
}

/**
 * Draws each series with its interval as a band: solid with points at the sizes that were run, dashed where it is
 * extrapolated.
 */
export function growthChart({ id, label, yTitle, series, isLogarithmic }: GrowthChart): Chart {
  const all = series.flatMap(({ points }) => points);
  const [min, max] = [Math.min(...all.map(({ members }) => members)), Math.max(...all.map(({ members }) => members))];
  const ticks = [3, 10, 30, 100, 300, 1000, 3000, 10_000].filter((tick) => tick >= min && tick <= max);
  const x = sizeAxis(
    min,
    max,
    ticks.length > 5 ? ticks.filter((tick) => tick % 3 !== 0) : ticks.length > 1 ? ticks : [min, max],
  );
  const ends = all.flatMap(({ low, high }) => [low, high]);
  const y = isLogarithmic ? logAxis(yTitle, ends) : valueAxis(yTitle, ends);
  const layers = series.flatMap(({ colour, points }): Layer[] => {
    const run = points.filter(({ isRun }) => isRun);
    const beyond = points.filter(({ members, value }) => value !== null && members >= (run.at(-1)?.members ?? 0));
    const dataOf = (shown: typeof points) => ({ values: shown.map((point) => ({ ...point })) });
    const encoding = { x, y: y('value') };
    return [
      {
        data: dataOf(points),
        mark: { type: 'area', color: colour, opacity: 0.18 },
        encoding: { x, y: y('low'), y2: { field: 'high' } },
      },
      { data: dataOf(run), mark: { type: 'line', color: colour, strokeWidth: 2 }, encoding },
      { data: dataOf(beyond), mark: { type: 'line', color: colour, strokeWidth: 2, strokeDash: [6, 4] }, encoding },
      { data: dataOf(run), mark: pointMark(colour, true), encoding },
    ];
  });
  return { id, label, heightPx: 200, layers };
}

/** Returns an axis over whole powers of ten. All values must be above 0. */
function logAxis(title: string, all: readonly number[]): (field: string) => Layer {
  const [from, until] = [Math.floor(Math.log10(Math.min(...all))), Math.floor(Math.log10(Math.max(...all))) + 1];
  const values = Array.from({ length: until - from + 1 }, (_, index) => 10 ** (from + index));
  const scale = { type: 'log', domain: [10 ** from, 10 ** until], nice: false };
  return (field) => ({ field, type: 'quantitative', scale, axis: { title, values, format: '~s' } });
}
