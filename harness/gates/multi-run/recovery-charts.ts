/** Shows every recovery of one build or two as a dot, with the threshold of its SLO, and a table by shape. */

import { formatReading, specOfName } from '../../../domain/facts/metrics/format-metric.ts';
import { RECOVERY_METRICS, type RecoveryMetric, shapeLabel } from '../../../domain/model/results/recoveries.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { parseSloThreshold } from '../../../domain/slo/threshold.ts';
import type { Chart, Layers } from '../../../reports/chart.ts';
import { html, htmlTable, type Markup, sanitize } from '../../../reports/html.ts';
import { capitalize, displayUnit, formatDuration, plural } from '../../../util/format.ts';
import { median } from '../../../util/statistics.ts';
import { AFTER_COLOUR, BEFORE_COLOUR, type ChartedRuns } from './metric-charts.ts';

const THRESHOLD_COLOUR = '#d55e00';
const SIDE_PX = 64;
/** Dots of one run that are closer than this fraction of the axis are drawn once. */
const RESOLUTION = 0.004;

function sideOf(name: string | undefined, { runs }: Summary, metric: RecoveryMetric) {
  const dots = runs.flatMap(({ recoveries = [] }, run) =>
    recoveries.flatMap((recovery) => {
      const [low, high] = recovery.times[metric] ?? [];
      return low === undefined
        ? []
        : { run, atMs: recovery.atMs, shape: shapeLabel(recovery), low: high ?? low, high: high ?? Infinity };
    }),
  );
  return { name, colour: name === 'before' ? BEFORE_COLOUR : AFTER_COLOUR, runs: runs.length, dots };
}

type Side = ReturnType<typeof sideOf>;

const maxOf = (values: readonly number[]): number => values.reduce((max, value) => Math.max(max, value), 0);

/** Formats the median and the maximum. */
const timesOf = (metric: RecoveryMetric, dots: Side['dots']): string[] =>
  [median, maxOf].map((of) =>
    dots.length === 0
      ? '-'
      : formatReading(metric, { low: of(dots.map(({ low }) => low)), high: of(dots.map(({ high }) => high)) }),
  );

function dotChart(id: string, label: string, sides: readonly Side[], limitsMs: readonly number[]): Chart {
  const endMs = 1.05 * maxOf([1, ...limitsMs, ...sides.flatMap(({ dots }) => dots.map(({ low }) => low))]);
  const [unit, size] = displayUnit('ms', endMs);
  const x = {
    type: 'quantitative',
    scale: { domain: [0, endMs / size], nice: false },
    axis: { title: unit, tickCount: 6, format: '~r' },
  };
  const y = { type: 'quantitative', scale: { domain: [0, sides.length], nice: false }, axis: null };
  const layers = sides.flatMap(({ name = '', colour, runs, dots }, index): Layers => {
    const top = sides.length - index;
    const drawn = new Map(dots.map((dot) => [`${dot.run} ${Math.round(dot.low / endMs / RESOLUTION)}`, dot]));
    const values = [...drawn.values()].map(({ run, atMs, shape, low, high }) => ({
      x: low / size,
      y: top - 0.1 - (0.8 * (run + 0.5)) / runs,
      symbol: high === Infinity ? 'triangle-right' : 'circle',
      d: sanitize(`${formatDuration(low)} in run ${run + 1} at ${formatDuration(atMs)}${shape && `: ${shape}`}`),
    }));
    const shape = { field: 'symbol', type: 'nominal', scale: null };
    return [
      {
        data: { values },
        mark: { type: 'point', filled: true, size: 28, color: colour, opacity: 0.65 },
        encoding: { x: { ...x, field: 'x' }, y: { ...y, field: 'y' }, shape, description: { field: 'd' } },
      },
      {
        data: { values: [{ name }] },
        mark: { type: 'text', align: 'right', fontWeight: 'bold' },
        encoding: { x: { value: -8 }, y: { ...y, datum: top - 0.5 }, text: { field: 'name' } },
      },
    ];
  });
  const threshold = {
    data: { values: limitsMs.map((ms) => ({ x: ms / size })) },
    mark: { type: 'rule', color: THRESHOLD_COLOUR, strokeWidth: 2, strokeDash: [5, 3] },
    encoding: { x: { ...x, field: 'x' } },
  };
  return { id, label, heightPx: SIDE_PX * sides.length, layers: [...layers, threshold] };
}

/** Undefined unless the runs repeat their fault, or have an SLO on recoveries. `prefix` keeps the ids of a page apart. */
export function recoveryCharts(
  { summary, baseline, charts }: Omit<ChartedRuns, 'comparison'>,
  prefix = '',
): Markup | undefined {
  const shown = RECOVERY_METRICS.flatMap((metric) => {
    const after = sideOf(baseline && 'after', summary, metric);
    const slos = (summary.slos ?? []).filter((each) => each.metric === metric);
    const isRepeated = summary.conditions.steps !== undefined && after.dots.length > after.runs;
    if (!(slos.length > 0 || isRepeated) || after.dots.every(({ low }) => low === 0)) return [];
    const sides = baseline === undefined ? [after] : [sideOf('before', baseline, metric), after];
    return { metric, title: capitalize(specOfName(metric)?.title ?? metric), slos, sides };
  });
  if (shown[0] === undefined) return undefined;
  const cards = shown.map(({ metric, title, slos, sides }) => {
    const thresholds = slos.map(({ threshold }) => parseSloThreshold(threshold, 'ms'));
    const limitsMs = thresholds.flatMap((threshold) => ('value' in threshold ? threshold.value : []));
    const sentences = sides.map(({ name, dots }) => {
      const [middle, slowest] = timesOf(
        metric,
        dots.filter(({ high }) => high < Infinity),
      );
      return capitalize(
        `${name ? `${name}: ` : ''}${plural(dots.length, 'recovery', 'recoveries')}, median ${middle}, slowest ${slowest}.`,
      );
    });
    const hasCensored = sides.some(({ dots }) => dots.some(({ high }) => high === Infinity));
    const caption = [
      ...sentences,
      ...(hasCensored ? ['These times leave out ▶, which had not happened by then.'] : []),
    ].join(' ');
    const legend = slos.map(({ threshold }) => ({ colour: THRESHOLD_COLOUR, text: `SLO: ${threshold}`, line: [5, 3] }));
    const chart = dotChart(`${prefix}recoveries-${metric}`, `${title}. ${caption}`, sides, limitsMs);
    return html`<div><h3>${title}</h3>${charts.compactFigure(chart, legend, caption)}</div>`;
  });
  const rows = shown.flatMap(({ metric, title, sides }) => {
    const byShape = sides.map(({ dots }) => Map.groupBy(dots, ({ shape }) => shape));
    return [...(byShape.at(-1) ?? [])].map(([shape, { length }]) => ({
      title: shape === '' ? title : `${title} after ${shape}`,
      cells: [String(length), ...byShape.flatMap((all) => timesOf(metric, all.get(shape) ?? []))],
    }));
  });
  const heads = shown[0].sides.flatMap(({ name }) =>
    ['median', 'slowest'].map((head) => (name ? `${name}: ${head}` : head)),
  );
  return html`<div class="cards">${cards}</div><p class="note">Each dot is the slowest member of one recovery, and each row of dots is one cluster.</p>
<details class="fold"><summary>Recoveries by shape</summary>${htmlTable({ title: 'metric', columns: ['recoveries', ...heads], rows })}</details>`;
}
