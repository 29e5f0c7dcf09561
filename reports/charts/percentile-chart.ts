/**
 * Latency by percentile, with the tail stretched as in HdrHistogram's plots. Censored samples are dashed, at their
 * lower bounds.
 */
import { formatDuration } from '../../util/format.ts';
import type { Chart } from '../chart.ts';
import { sanitize } from '../html.ts';
import type { PercentilePoint } from '../summary/percentiles.ts';
import type { ChartLayer } from './frame.ts';
import { powersOfTen } from './series-chart.ts';

export interface PercentileSeries {
  readonly name: string;
  readonly colour: string;
  readonly strokeDash?: readonly number[];
  readonly points: readonly PercentilePoint[];
}

export const PERCENTILE_LEGEND = '● max. ▲ and short dashes: lower bound, never completed';

/**
 * The y axis spans at most this many powers of ten, and starts at this value or above. Faster samples are not drawn.
 */
const MAX_DECADES = 5;
const MIN_MS = 0.01;

/** Returns undefined if no sample is slow enough for a logarithmic axis. */
export function percentileChart(id: string, label: string, series: readonly PercentileSeries[]): Chart | undefined {
  const all = series.flatMap(({ points }) => points).filter(({ ms }) => ms >= MIN_MS);
  if (all.length === 0) return undefined;
  const times = all.map(({ ms }) => ms);
  const top = Math.ceil(Math.log10(Math.max(...times) * 1.2));
  const bottom = Math.max(top - MAX_DECADES, Math.floor(Math.log10(Math.min(...times))));
  const end = Math.max(100, ...all.map(({ quantile }) => 1.1 / (1 - quantile)));
  const x = {
    field: 'x',
    type: 'quantitative',
    scale: { type: 'log', domain: [1, end], nice: false },
    axis: {
      title: 'percentile',
      values: [1, 2, 10, 100, 1e3, 1e4, 1e5, 1e6].filter((value) => value <= end),
      labelExpr: "format(100 - 100 / datum.value, '~f')",
      labelFlush: false,
    },
  };
  const y = {
    field: 'ms',
    type: 'quantitative',
    scale: { type: 'log', domain: [10 ** bottom, 10 ** top], nice: false },
    axis: {
      title: null,
      values: powersOfTen(10 ** bottom, 10 ** top),
      labelExpr: "datum.value < 1000 ? format(datum.value, '~f') + ' ms' : format(datum.value / 1000, ',~f') + ' s'",
    },
  };
  const rows = series.map(({ name, colour, points }, index) =>
    points
      .filter(({ ms }) => ms >= 10 ** bottom)
      .map(({ quantile, ms, isCensored }) => ({
        x: Number((1 / (1 - quantile)).toPrecision(4)),
        ms,
        isCensored,
        colour,
        index,
        d: sanitize(`${name}: ${isCensored ? '> ' : ''}${formatDuration(ms)}`),
      })),
  );
  const color = { field: 'colour', type: 'nominal', scale: null };
  const dashes = {
    domain: series.map((_, index) => index),
    range: series.map(({ strokeDash = [] }) => (strokeDash.length === 0 ? [1, 0] : [...strokeDash])),
  };
  const strokeDash = { field: 'index', type: 'nominal', scale: dashes, legend: null };
  const layers = [false, true].flatMap((isCensored): ChartLayer[] => {
    const parts = rows.map((points) => points.filter((point) => point.isCensored === isCensored));
    const shape = isCensored ? 'triangle-up' : 'circle';
    return [
      {
        data: { values: parts.flat() },
        mark: { type: 'line', strokeWidth: 2, ...(isCensored && { strokeDash: [3, 3] }) },
        encoding: { x, y, color, ...(!isCensored && { strokeDash }), detail: { field: 'index', type: 'nominal' } },
      },
      {
        data: { values: rows.flatMap((points) => points.slice(-1)).filter((last) => last.isCensored === isCensored) },
        mark: { type: 'point', shape, filled: true, size: isCensored ? 90 : 45, opacity: 1 },
        encoding: { x, y, color, description: { field: 'd' } },
      },
    ];
  });
  return { id, label, heightPx: 170, layers };
}
