/** The charts and tables of each metric's values over the runs, beside those of the baseline. */

import { formatReading, specOfName } from '../../../domain/facts/metrics/format-metric.ts';
import { splitStatistic } from '../../../domain/model/results/measurements.ts';
import type { ComparedMetric, ComparedRow, MetricChange } from '../../../domain/slo/compare.ts';
import { selectRuns } from '../../../domain/slo/compared-runs.ts';
import { type RunSample, sampleOf } from '../../../domain/slo/run-values.ts';
import { countedRuns, type Summary } from '../../../domain/slo/summary.ts';
import type { ChartRegistry } from '../../../reports/chart-registry.ts';
import { PERCENTILE_LEGEND, percentileChart } from '../../../reports/charts/percentile-chart.ts';
import { breakable, html, htmlTable, type Markup } from '../../../reports/html.ts';
import { storedPercentiles } from '../../../reports/summary/percentiles.ts';
import { capitalize, formatChange, plural } from '../../../util/format.ts';
import { barChart, distributionChart, type HistogramSeries } from './chart.ts';
import type { ComparedRuns } from './comparison-result.ts';
import { describeChange, isMetric, isRelative, medianText } from './comparison-text.ts';
import { shownMetricsOf } from './metrics.ts';

export interface ChartedRuns {
  readonly summary: Summary;
  readonly baseline: Summary | undefined;
  readonly comparison: ComparedRuns | undefined;
  readonly charts: ChartRegistry;
}

export const BEFORE_COLOUR = '#8a8a8a';
export const AFTER_COLOUR = '#0072b2';
const CHANGE_LABELS: Readonly<Record<MetricChange, string>> = {
  worse: 'regression',
  better: 'improvement',
  same: 'unchanged',
  unclear: 'undecided',
};

const sampleIn = ({ runs }: Summary, name: string): RunSample => sampleOf(countedRuns(runs), name);

const regressionsOf = ({ comparison }: ChartedRuns): ComparedRow[] =>
  (comparison?.rows ?? []).filter(({ change }) => change === 'worse');

/**
 * Shows both sides of each regression: their values by run and, for a latency, their pooled samples by percentile.
 * `prefix` keeps apart the ids of several comparisons on one page.
 */
export function regressionCharts(runs: ChartedRuns, prefix = ''): Markup | undefined {
  const regressions = regressionsOf(runs);
  if (regressions.length === 0) return undefined;
  const keys = regressions.map(({ figure }) => splitStatistic(figure.name).key);
  const cards = regressions.map((row, index) => [
    isMetric(row.figure) && !row.figure.isCompletedOnly && row.sides.every(({ never }) => never === 0)
      ? metricCard(row.figure, `${prefix}regression-${index}`, runs)
      : barCard(row, `${prefix}regression-${index}`, runs),
    keys.lastIndexOf(keys[index] ?? '') === index && pooledCard(keys[index] ?? '', `${prefix}pooled-${index}`, runs),
  ]);
  return html`<div class="cards">${cards}</div>`;
}

/** An event that never completed gets a bar as long as it was awaited. */
function barCard(row: ComparedRow, id: string, { charts }: ChartedRuns): Markup {
  const barOf = (side: 0 | 1, name: 'before' | 'after', colour: string) => {
    const value = Number.isFinite(row[name]) ? row[name] : row.sides[side].median.low;
    return { name, colour, value, text: medianText(row, side) };
  };
  const { never } = row.sides[1];
  const caption = `Regression: ${describeChange(row)}${never === 0 ? '' : `, never completed in ${plural(never, 'run')}`}.`;
  const chart = barChart(id, caption, [barOf(0, 'before', BEFORE_COLOUR), barOf(1, 'after', AFTER_COLOUR)]);
  return html`<div><h3>${capitalize(row.figure.doc)}</h3>${charts.compactFigure(chart, [], caption)}</div>`;
}

function pooledCard(key: string, id: string, { summary, baseline, charts }: ChartedRuns): Markup | undefined {
  const spec = specOfName(key);
  if (spec?.unit !== 'ms' || baseline?.totals === undefined || summary.totals === undefined) return undefined;
  const series = [
    { name: 'before', colour: BEFORE_COLOUR, points: storedPercentiles(baseline.totals, key) },
    { name: 'after', colour: AFTER_COLOUR, points: storedPercentiles(summary.totals, key) },
  ];
  const title = `${capitalize(spec.title)}, all samples`;
  const chart = percentileChart(id, `${title} by percentile, before and after`, series);
  const legend = series.map(({ name, colour }) => ({ colour, text: name, line: [] }));
  return chart && html`<div><h3>${title}</h3>${charts.compactFigure(chart, legend, PERCENTILE_LEGEND)}</div>`;
}

/** Shows the informative metrics that did not regress. */
export function metricsSection(runs: ChartedRuns): Markup {
  const { summary, baseline, comparison } = runs;
  const regressed = regressionsOf(runs).map(({ figure }) => figure.name);
  const metrics = shownMetricsOf(summary.runs)
    .map(({ metric }) => metric)
    .filter(({ name }) => !regressed.includes(name));
  const isCharted = (name: string): boolean =>
    regressed.includes(name) || metrics.some((metric) => metric.name === name);
  const vanished = (comparison?.rows ?? []).filter((row) => !Number.isFinite(row.after) && !isCharted(row.figure.name));
  const isConstant = ({ name }: ComparedMetric): boolean =>
    new Set([summary, baseline ?? summary].flatMap((side) => sampleIn(side, name).values)).size === 1;
  return html`<section id="figures"><h2>Metrics by run</h2><p class="note">Histograms of one value per run.</p><div class="cards">
${vanished.map((row) => html`<div><h3>${capitalize(row.figure.doc)}</h3><p class="note">Before: ${medianText(row, 0)}. After: ${medianText(row, 1)}.</p></div>`)}
${metrics.filter((metric) => !isConstant(metric)).map((metric, index) => metricCard(metric, `figure-${index}`, runs))}</div>
${constantMetricsList(metrics.filter(isConstant), summary)}</section>`;
}

function metricCard(
  { name, doc }: ComparedMetric,
  id: string,
  { summary, baseline, comparison, charts }: ChartedRuns,
): Markup {
  const title = capitalize(doc);
  const selected = baseline && selectRuns(baseline, summary);
  const before = selected && sampleOf(selected.before, name);
  const after = selected ? sampleOf(selected.after, name) : sampleIn(summary, name);
  const sides =
    before === undefined || before.values.length === 0
      ? [{ name: undefined, colour: AFTER_COLOUR, sample: after }]
      : [
          { name: 'before', colour: BEFORE_COLOUR, sample: before },
          { name: 'after', colour: AFTER_COLOUR, sample: after },
        ];
  const row = comparison?.rows.find(({ figure: metric }) => metric.name === name);
  const changed =
    row && isRelative(row) && Number.isFinite(row.after)
      ? `, ${formatChange((row.after - row.before) / Math.abs(row.before))}`
      : '';
  const caption = [
    ...(row === undefined ? [] : [`${CHANGE_LABELS[row.change]}${changed}`]),
    ...sides
      .filter(({ sample }) => sample.values.length > 0)
      .map((side) => `${side.name === undefined ? '' : `${side.name}: `}${rangeText(name, side.sample)}`),
  ].map((text) => `${capitalize(text)}.`);
  const label = `${title}. ${caption.join(' ')}`;
  // A value without an upper bound has no place on the axis, and the others alone would mislead.
  if (sides.some(({ sample }) => sample.never > 0 || sample.values.length === 0))
    return html`<div><h3>${title}</h3><p class="note">${caption.join(' ')}</p></div>`;
  const series = sides.map(({ sample, ...side }): HistogramSeries => ({ ...side, values: sample.values }));
  const chart = distributionChart({ id, label, name, sides: series });
  return html`<div><h3>${title}</h3>${charts.compactFigure(chart, [], caption.join(' '), title)}</div>`;
}

/** Formats as `median 1.5 s, range 0.9 s to > 12 s, never completed in 2 runs`. */
function rangeText(name: string, { median, min, max, never }: RunSample): string {
  const censored = never === 0 ? '' : `, never completed in ${plural(never, 'run')}`;
  return `median ${formatReading(name, median)}, range ${formatReading(name, min)} to ${formatReading(name, max)}${censored}`;
}

/** Lists the metrics that are equal in all runs, for which a chart would add nothing. */
function constantMetricsList(metrics: readonly ComparedMetric[], summary: Summary): Markup | undefined {
  if (metrics.length === 0) return undefined;
  const lines = metrics.map(({ name, doc }) => {
    const { min, max } = sampleIn(summary, name);
    return html`<li>${capitalize(doc)}: ${formatReading(name, { low: min.low, high: max.high })}</li>`;
  });
  return html`<h3>Equal in all runs</h3><ul class="story">${lines}</ul>`;
}

export function allMetricsTable(summary: Summary, baseline: Summary | undefined): Markup {
  const sides = [...(baseline === undefined ? [] : [baseline]), summary];
  const allRuns = sides.flatMap(({ runs }) => runs);
  const names = [...new Set(allRuns.flatMap((run) => Object.keys(run.figures)))].sort();
  const rows = names.map((name) => {
    const cells = sides.flatMap((side) => {
      const { values, median, min, max } = sampleIn(side, name);
      const texts = [median, min, max].map((range) => formatReading(name, range));
      return values.length === 0 ? ['-', '-', '-'] : texts;
    });
    return { title: breakable(name), cells };
  });
  const columns = sides.flatMap((_, index) => {
    const side = sides.length === 1 ? '' : index === 0 ? 'before: ' : 'after: ';
    return ['median', 'min', 'max'].map((head) => side + head);
  });
  return htmlTable({ title: 'metric', columns, rows });
}
