/**
 * Line charts over the run's time, such as latency percentiles or bytes per second. In a point, `t` is the time in
 * seconds and `d` a tooltip.
 */
import type { Chart } from '../chart.ts';
import { background, type ChartLayer, type RunFrame, round, timeAxis } from './frame.ts';

export interface LineSeries {
  readonly name: string;
  readonly colour: string;
  readonly strokeDash?: readonly number[];
  readonly strokeWidth?: number;
  /** Consecutive points more than this many seconds apart are not joined. */
  readonly gapS?: number;
  readonly points: readonly { readonly t: number; readonly y: number; readonly d?: string }[];
}

export interface SeriesOptions {
  readonly id: string;
  readonly label: string;
  readonly yTitle: string;
  readonly log?: boolean;
  /** vega's number format for the y axis. */
  readonly format?: string;
  readonly dots?: boolean;
}

export function seriesChart(frame: RunFrame, allSeries: readonly LineSeries[], options: SeriesOptions): Chart {
  const series = allSeries.map((line) => ({ ...line, points: line.points.filter(({ t }) => t <= frame.endS) }));
  const values = series.flatMap((line) => line.points.map((point) => point.y)).filter((y) => !options.log || y > 0);
  const low = options.log ? values.reduce((a, b) => Math.min(a, b), values[0] ?? 1) : 0;
  const high = values.reduce((a, b) => Math.max(a, b), low);
  // A logarithmic axis needs at least two labelled powers of ten to be readable.
  const domain = options.log
    ? [10 ** Math.floor(Math.log10(low)), 10 ** Math.ceil(Math.log10(Math.max(high, low * 1.01)))]
    : [0, Math.max(high * 1.05, 1e-9)];
  const powers = options.log ? powersOfTen(domain[0] ?? 1, domain[1] ?? 10) : undefined;
  const y: ChartLayer = {
    field: 'y',
    type: 'quantitative',
    scale: options.log ? { type: 'log', domain, nice: false } : { domain, nice: false },
    axis: { title: options.yTitle, format: options.format ?? ',~f', tickCount: 5, ...(powers && { values: powers }) },
  };
  const x = timeAxis(frame);
  const plotted = series.map((line) => {
    return { ...line, data: { values: segments(line).filter((point) => !options.log || (point.y as number) > 0) } };
  });
  const lines = plotted.map(({ data, colour, strokeWidth = 1.8, strokeDash }) => ({
    data,
    mark: { type: 'line', color: colour, strokeWidth, ...(strokeDash && { strokeDash }) },
    encoding: { x, y, detail: { field: 'i', type: 'nominal' } },
  }));
  const dots = plotted.map(({ data, colour }) => ({
    data,
    mark: { type: 'point', filled: true, size: 18, color: colour, opacity: 0.9 },
    encoding: { x, y, description: { field: 'd' } },
  }));
  const layers = [...background(frame), ...lines, ...(options.dots ? dots : [])];
  return { id: options.id, label: options.label, heightPx: 170, layers };
}

function segments(series: LineSeries): ChartLayer[] {
  let segment = 0;
  let before: number | undefined;
  return series.points.map((point) => {
    if (before !== undefined && series.gapS !== undefined && point.t - before > series.gapS) segment++;
    before = point.t;
    return { t: round(point.t), y: Number(point.y.toPrecision(4)), i: segment, ...(point.d && { d: point.d }) };
  });
}

export function powersOfTen(from: number, to: number): number[] {
  const out: number[] = [];
  for (let power = Math.round(Math.log10(from)); power <= Math.round(Math.log10(to)); power++) out.push(10 ** power);
  return out;
}
