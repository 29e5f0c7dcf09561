/** The benchmark chart of one metric: a row per system on a shared scale, for default and tuned settings. */
import type { Chart, Layers } from '../../../reports/chart.ts';
import type { LegendEntry } from '../../../reports/chart-registry.ts';
import { sanitize } from '../../../reports/html.ts';
import type { Column } from './cells.ts';
import { type Estimate, valueText } from './estimates.ts';
import type { MeasureName } from './measures.ts';
import { type BenchmarkRow, estimateIn, titleOf } from './results.ts';

export interface BenchmarkPoint extends Estimate {
  readonly system: string;
  readonly column: Column;
}

const COLOURS = { default: '#0072b2', tuned: '#e69f00' };
/** Height per system and kind of settings (default or tuned): the range line plus its value label. */
const LINE_PX = 26;

export const LEGEND: readonly LegendEntry[] = [
  { colour: COLOURS.default, text: 'default settings' },
  { colour: COLOURS.tuned, text: 'tuned for failure detection within 5 s' },
];

/** Vega keeps labels as keys of plain objects, and fails on `constructor`. A trailing space is not drawn. */
const labelOf = (title: string): string => (title in Object.prototype ? `${title} ` : sanitize(title));

/** Returns a point per row, sorted best first by each system's result with default settings. */
export function pointsOf(name: MeasureName, rows: readonly BenchmarkRow[]): BenchmarkPoint[] {
  const points = rows.flatMap((row) => {
    const estimate = estimateIn(row, name);
    return estimate === undefined ? [] : [{ ...estimate, system: titleOf(row.cell), column: row.cell.column }];
  });
  const sortKeyOf = (point: BenchmarkPoint): number =>
    (points.find(({ system, column }) => system === point.system && column === 'default') ?? point).value;
  // Two infinite values subtract to NaN, which is falsy, so they compare as equal.
  return points.sort((a, b) => sortKeyOf(a) - sortKeyOf(b) || a.system.localeCompare(b.system));
}

/** Plots each system's runs, estimate and interval. An event that never completed is an arrow at the right edge. */
export function pointsChart(id: string, label: string, unit: string, points: readonly BenchmarkPoint[]): Chart {
  const finite = points.flatMap(({ values, interval }) => [...values, ...interval]).filter(Number.isFinite);
  const largest = Math.max(...finite) || 1;
  const axisEnd = largest * 1.12;
  const clampToAxis = (value: number): number => (Number.isFinite(value) ? value : axisEnd);
  const shapeOf = (value: number): string => (Number.isFinite(value) ? 'circle' : 'triangle-right');
  const values = points.map((point) => ({
    system: labelOf(point.system),
    column: point.column,
    text: valueText(point.value, point),
    shape: shapeOf(point.value),
    median: clampToAxis(point.value),
    least: clampToAxis(point.interval[0]),
    most: clampToAxis(point.interval[1]),
  }));
  const runs = points.flatMap(({ system, column, values }) =>
    values.map((value) => ({ system: labelOf(system), column, shape: shapeOf(value), run: clampToAxis(value) })),
  );
  const systems = [...new Set(values.map(({ system }) => system))];
  const columns = [...new Set(points.map(({ column }) => column))];
  const y = {
    field: 'system',
    type: 'nominal',
    sort: systems,
    axis: {
      title: null,
      ticks: false,
      domain: false,
      labelLimit: 0,
      labelPadding: 8,
      labelFontSize: 10,
      // Puts a parenthesized suffix on its own line.
      labelExpr: "split(replace(datum.label, ' (', '\\n('), '\\n')",
    },
  };
  const yOffset = columns.length > 1 ? { field: 'column', type: 'nominal', sort: ['default', 'tuned'] } : undefined;
  const x = (field: string) => ({
    field,
    type: 'quantitative',
    scale: { domain: [0, axisEnd * 1.18], nice: false },
    axis: { title: unit === '' ? 'count per run' : unit, tickCount: Math.min(6, Math.ceil(largest)), format: ',~r' },
  });
  const color = {
    field: 'column',
    type: 'nominal',
    scale: { domain: ['default', 'tuned'], range: [COLOURS.default, COLOURS.tuned] },
  };
  const position = { y, ...(yOffset && { yOffset }) };
  const shape = { field: 'shape', type: 'nominal', scale: null };
  const layers: Layers = [
    {
      data: { values: runs },
      mark: { type: 'point', filled: true, size: 18, opacity: 0.6 },
      encoding: { ...position, x: x('run'), color, shape },
    },
    {
      data: { values },
      mark: { type: 'rule', strokeWidth: 3, opacity: 0.4 },
      encoding: { ...position, x: x('least'), x2: { field: 'most' }, color },
    },
    {
      data: { values },
      mark: { type: 'point', filled: true, size: 70, opacity: 1 },
      encoding: { ...position, x: x('median'), color, shape },
    },
    {
      data: { values },
      mark: { type: 'text', align: 'left', dx: 6, dy: { expr: "datum.column === 'tuned' ? 9 : -8" }, fontSize: 12 },
      encoding: { ...position, x: x('median'), text: { field: 'text' } },
    },
  ];
  return { id, label, heightPx: LINE_PX * systems.length * Math.max(1.25, columns.length), layers };
}
