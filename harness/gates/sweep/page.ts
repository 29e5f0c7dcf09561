/** The HTML page of a parameter sweep, with a chart for each metric that varies. */

import { specOfName } from '../../../domain/facts/metrics/format-metric.ts';
import { worstExit } from '../../../domain/model/results/exit-code.ts';
import type { Chart, ChartRenderer, Layers } from '../../../reports/chart.ts';
import { ChartRegistry } from '../../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../../reports/document.ts';
import { html, type Markup } from '../../../reports/html.ts';
import { seriesColour } from '../../../reports/palette.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { listed, plural } from '../../../util/format.ts';
import { storedCaveats } from '../../app/text/caveat-lines.ts';
import { numberOrText, type ValueRuns } from './csv.ts';
import { type SweptMetric, sweptMetricsOf } from './metrics.ts';
import type { ValueResult } from './run-sweep.ts';
import { unmetSlos } from './slos.ts';

export interface SweepPage {
  /** The swept setting, such as `swim.probeIntervalMs`. */
  readonly name: string;
  readonly rows: readonly ValueResult[];
  /** A description of the run. */
  readonly what: string;
}

export function sweepPage({ name, rows, what: description }: SweepPage, draw: ChartRenderer): string {
  const charts = new ChartRegistry(draw);
  const metrics = sweptMetricsOf(rows);
  const changing = metrics.filter(({ constant }) => constant === undefined);
  const same = metrics.flatMap(({ metric, constant }) => (constant === undefined ? [] : `${metric.doc} (${constant})`));
  const notValid = rows.filter(({ runs }) => runs.some(({ verdict }) => verdict !== 'valid'));
  const exitCode = worstExit(rows.map((row) => row.exitCode));
  const tone = exitCode === EXIT.ok ? 'valid' : exitCode === EXIT.unknown ? 'unknown' : 'invalid';
  const caveats = storedCaveats(rows.flatMap(({ runs }) => runs));
  const body = html`<main><div class="${tone}"><p class="brand">hearsay, ${plural(rows.length, 'value')} of one setting</p>
<h1><span class="word">${name}</span></h1>
<p class="why">${description.replaceAll('\n', '; ')}. ${plural(rows[0]?.runs.length ?? 0, 'run')} of each value, with the same seeds.</p>
${verdicts(notValid)}${sloResults(rows)}${caveats.map((text) => html`<p class="note">${text}</p>`)}</div>
<section id="figures"><h2>Metrics by value</h2><p class="note">Lines are medians over runs; bars span min to max.</p>
${changing.map((swept, index) => {
  const title = swept.metric.doc.replace(/^./, (letter) => letter.toUpperCase());
  return html`<h3>${title}</h3>${charts.figure(chartOf(swept, title, name, rows, index), [], neverText(swept, rows), title)}`;
})}
${same.length > 0 && html`<p>Unchanged across values: ${listed(same)}.</p>`}</section></main>
${footerOf(html`runs.csv beside this file has a row for each run, and each value has a directory with its histories.`)}`;
  return documentOf(`${name} · hearsay`, body);
}

function verdicts(notValid: readonly ValueRuns[]): Markup {
  if (notValid.length === 0) return html`<p>All runs are valid.</p>`;
  const lines = notValid.map(({ value, runs }) => {
    const bad = runs.filter(({ verdict }) => verdict !== 'valid');
    const why = [...new Set(bad.flatMap(({ why }) => why?.name ?? []))];
    return html`<li>${value}: ${bad.length} of ${plural(runs.length, 'run')} not valid${why.length > 0 && ` (${listed(why)})`}</li>`;
  });
  return html`<ul class="story">${lines}</ul>`;
}

function sloResults(rows: readonly ValueResult[]): Markup | undefined {
  if (rows.every(({ slos }) => slos === undefined)) return undefined;
  const lines = rows.map((row) => html`<li>${row.value}: ${unmetSlos(row).join('; ') || 'all SLOs met'}</li>`);
  return html`<ul class="story">${lines}</ul>`;
}

/**
 * Names the values of the setting with which the event never completed, since a chart can show only how long it was
 * watched.
 */
function neverText({ samples }: SweptMetric, rows: readonly ValueRuns[]): string {
  const found = samples.flatMap(({ never, values }, index) =>
    never === 0 ? [] : `${rows[index]?.value} (${never} of ${plural(values.length, 'run')})`,
  );
  return found.length === 0 ? '' : `Never completed with ${listed(found)}. These runs are drawn at their lower bounds.`;
}

function chartOf(
  { metric, samples }: SweptMetric,
  label: string,
  setting: string,
  rows: readonly ValueRuns[],
  index: number,
): Chart {
  const isNumeric = rows.every(({ value }) => typeof numberOrText(value) === 'number');
  const unit = specOfName(metric.name)?.unit ?? '';
  const unitSize = unit === 'ms' ? 1000 : 1;
  const values = rows.flatMap(({ value }, row) => {
    const sample = samples[row];
    if (sample === undefined || sample.values.length === 0) return [];
    const [middle = 0, least = 0, most = 0] = [sample.median, sample.min, sample.max].map(
      ({ low, high }) => (Number.isFinite(high) ? high : low) / unitSize,
    );
    return [{ value: numberOrText(value), middle, least, most }];
  });
  const x = isNumeric
    ? {
        field: 'value',
        type: 'quantitative',
        scale: { zero: false, nice: false, padding: 12 },
        axis: { title: setting, grid: false, values: values.map(({ value }) => value), format: '.6~r' },
      }
    : { field: 'value', type: 'ordinal', sort: null, axis: { title: setting, labelAngle: 0 } };
  const y = (field: string) => ({
    field,
    type: 'quantitative',
    scale: { domain: [0, 1.05 * Math.max(...values.map(({ most: max }) => max), 1e-9)], nice: false },
    axis: { title: unit === 'ms' ? 's' : unit, tickCount: 5, format: ',~r' },
  });
  const colour = seriesColour(0);
  const layers: Layers = [
    {
      data: { values },
      mark: { type: 'rule', color: colour, opacity: 0.4, strokeWidth: 3 },
      encoding: { x, y: y('least'), y2: { field: 'most' } },
    },
    {
      data: { values },
      mark: { type: 'line', color: colour, strokeWidth: 2, point: { color: colour, filled: true } },
      encoding: { x, y: y('middle') },
    },
  ];
  return { id: `value-${index}`, label: `${label}, by ${setting}`, heightPx: 200, layers };
}
