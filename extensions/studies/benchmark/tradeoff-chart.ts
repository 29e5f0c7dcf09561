/** The lead chart: detection time against false positives, with a curve per system over its timeout settings. */
import type { Chart, Layers } from '../../../reports/chart.ts';
import { sanitize } from '../../../reports/html.ts';
import { seriesColour } from '../../../reports/palette.ts';
import { settingsOf } from './cells.ts';
import { type Estimate, formatEstimate, valueText } from './estimates.ts';
import { estimateIn, type ScenarioResult, titleOf } from './results.ts';
import { settingsText } from './scenario-table.ts';

const HEIGHT_PX = 400;
const LEGEND_LINE_PX = 17;
const TIME_TICKS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];
const COUNT_TICKS = [0, 1, 2, 3, 5, 10, 20, 50, 100, 200, 500, 1000];
/** A logarithmic axis cannot show 0. */
const MIN_SECONDS = 0.01;

/**
 * Returns undefined if no row has both values. `idle` is the scenario whose bandwidth stands beside each system's name.
 */
export function tradeoffChart({ rows }: ScenarioResult, idle: ScenarioResult | undefined): Chart | undefined {
  const systems = [...new Set(rows.map(({ cell }) => titleOf(cell)))];
  const values = rows.flatMap((row) => {
    const [time, count] = [estimateIn(row, 'all'), estimateIn(row, 'dead')];
    if (time === undefined || count === undefined) return [];
    const { contender, column } = row.cell;
    const secondsOf = (value: number): number => Math.max(MIN_SECONDS, Number.isFinite(value) ? value : time.atLeast);
    const settings = settingsText(settingsOf(contender, column)) || 'default settings';
    const series = systems.indexOf(titleOf(row.cell));
    return {
      series,
      colour: seriesColour(series),
      // From the most eager settings to the most patient. An eager setting is not always a faster one.
      order: -count.value + secondsOf(time.value) / 1e6,
      isDefault: column === 'default',
      isCensored: !Number.isFinite(time.value),
      time: secondsOf(time.value),
      timeLow: secondsOf(time.interval[0]),
      timeHigh: secondsOf(time.interval[1]),
      count: count.value,
      countLow: count.interval[0],
      countHigh: count.interval[1],
      text: sanitize(`${titleOf(row.cell)}, ${settings}: ${formatEstimate(time)}; ${formatEstimate(count)} per run`),
    };
  });
  if (values.length === 0) return undefined;
  const shortest = Math.min(...values.map(({ timeLow }) => timeLow)) / 1.15;
  const longest = Math.max(...values.map(({ timeHigh }) => timeHigh)) * 1.15;
  const most = Math.max(1, ...values.map(({ countHigh }) => countHigh)) * 1.1;
  const x = (field: string) => ({
    field,
    type: 'quantitative',
    scale: { type: 'log', domain: [shortest, longest], nice: false },
    axis: { title: 'failure detection, s', values: TIME_TICKS, format: '~r' },
  });
  const y = (field: string) => ({
    field,
    type: 'quantitative',
    scale: { type: 'sqrt', domain: [0, most], nice: false },
    axis: { title: 'false positives per run, stalls included', values: COUNT_TICKS, format: '~r' },
  });
  const color = { field: 'colour', type: 'nominal', scale: null };
  const bar = { type: 'rule', opacity: 0.45 };
  const layers: Layers = [
    { data: { values }, mark: bar, encoding: { x: x('timeLow'), x2: { field: 'timeHigh' }, y: y('count'), color } },
    { data: { values }, mark: bar, encoding: { x: x('time'), y: y('countLow'), y2: { field: 'countHigh' }, color } },
    {
      data: { values },
      mark: { type: 'line', strokeWidth: 2 },
      encoding: { x: x('time'), y: y('count'), color, detail: { field: 'series' }, order: { field: 'order' } },
    },
    {
      data: { values },
      mark: {
        type: 'point',
        filled: true,
        opacity: 0.9,
        size: { expr: 'datum.isDefault ? 170 : 45' },
        shape: { expr: "datum.isCensored ? 'triangle-right' : datum.isDefault ? 'diamond' : 'circle'" },
      },
      encoding: { x: x('time'), y: y('count'), color, description: { field: 'text' } },
    },
    ...legendLayers(systems, idle),
  ];
  return { id: 'tradeoff-chart', label: 'Detection time against false positives', heightPx: HEIGHT_PX, layers };
}

/**
 * The legend is part of the chart, so that a saved file has it. The curves fall, which leaves the upper right corner
 * free.
 */
function legendLayers(systems: readonly string[], idle: ScenarioResult | undefined): Layers {
  const bandwidthOf = (system: string): Estimate | undefined => {
    const row = idle?.rows.find(({ cell }) => cell.column === 'default' && titleOf(cell) === system);
    return row && estimateIn(row, 'idle');
  };
  const values = systems.map((system, index) => {
    const bandwidth = bandwidthOf(system);
    const suffix = bandwidth === undefined ? '' : `: ${valueText(bandwidth.value, bandwidth)} kB/s idle`;
    return { colour: seriesColour(index), text: sanitize(`${system}${suffix}`), top: (index + 1) * LEGEND_LINE_PX };
  });
  const y = { expr: 'datum.top' };
  return [
    {
      data: { values },
      mark: { type: 'square', size: 110, opacity: 1, x: { expr: 'width - 12' }, y },
      encoding: { color: { field: 'colour', type: 'nominal', scale: null } },
    },
    {
      data: { values },
      mark: { type: 'text', align: 'right', x: { expr: 'width - 24' }, y },
      encoding: { text: { field: 'text' } },
    },
  ];
}
