/** The HTML report of several runs, or of their comparison with a baseline. It opens with what failed. */

import type { Summary } from '../../../domain/slo/summary.ts';
import type { ChartRenderer } from '../../../reports/chart.ts';
import { ChartRegistry } from '../../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../../reports/document.ts';
import { html, htmlTable, type Markup } from '../../../reports/html.ts';
import {
  findingsAndNotes,
  latencyPanel,
  navigation,
  resultHeader,
  sloPanel,
} from '../../../reports/sections/overview.ts';
import { stepsSection } from '../../../reports/sections/steps.ts';
import { bandwidthTable, latencyTable } from '../../../reports/sections/summary-tables.ts';
import { comparedBuildLines } from '../../../reports/summary/build.ts';
import { highlightsOf, runsHighlight } from '../../../reports/summary/highlights.ts';
import type { RunsSummary } from '../../../reports/summary/model.ts';
import { storedPercentiles } from '../../../reports/summary/percentiles.ts';
import { type RunsContext, summarizeRuns } from '../../../reports/summary/runs.ts';
import { setupFacts } from '../../../reports/summary/setup.ts';
import { listed, plural } from '../../../util/format.ts';
import { hasRegression } from './comparison.ts';
import type { ComparedRuns } from './comparison-result.ts';
import { comparisonSection } from './comparison-table.ts';
import { setupChanges } from './comparison-text.ts';
import { allMetricsTable, metricsSection, regressionCharts } from './metric-charts.ts';
import { recoveryCharts } from './recovery-charts.ts';
import { comparisonOutcome, type GateContext } from './result-line.ts';

export interface RunsPage extends GateContext, Pick<RunsContext, 'interruptedOf'> {
  readonly summary: Summary;
  /** Earlier runs to compare with. */
  readonly baseline?: Summary | undefined;
  /** The comparison with them. */
  readonly decision?: ComparedRuns | undefined;
  /** Relative changes of a metric below this are ignored. */
  readonly change?: number | undefined;
  /** The relative path of each run's report, or undefined if it has none. */
  readonly reports: readonly (string | undefined)[];
  /** Likewise for the baseline's runs. */
  readonly baselineReports?: readonly (string | undefined)[] | undefined;
  /** The path of the events CSV, or undefined if there is none. */
  readonly events: string | undefined;
}

export function runsPage(input: RunsPage, draw: ChartRenderer): string {
  const { summary, baseline, events, reports, change, interruptedOf } = input;
  const comparison = baseline && input.decision;
  const model = summarizeRuns(summary, { reports, interruptedOf, comparison: comparisonOutcome(comparison, input) });
  const { result, setup, runs } = model;
  const charts = new ChartRegistry(draw);
  const charted = { summary, baseline, comparison, charts };
  const changes = baseline === undefined ? [] : setupChanges(baseline, summary);
  const facts = [
    ...setupFacts(setup),
    summary.hasChurn === true ? 'churn varies with the seed' : undefined,
    // The exit code of a comparison also depends on the flags of the command.
    baseline === undefined ? `exit code ${result.exitCode}` : `baseline: ${plural(baseline.runs.length, 'run')}`,
    changes.length === 0 ? undefined : `changed: ${changes.join('; ')}`,
    ...(baseline === undefined ? [setup.build] : comparedBuildLines(baseline.build, summary.build)),
  ];
  const recoveries = recoveryCharts(charted);
  // The page of a gate's comparison has these charts for both sides.
  const isSide = summary.pairing !== undefined && baseline === undefined;
  const links = [
    ...(recoveries === undefined ? [] : [['recoveries', 'Recoveries'] as const]),
    ...(comparison === undefined ? [] : [['comparison', 'Comparison'] as const]),
    ...(model.steps === undefined ? [] : [['steps', 'Steps'] as const]),
    ['slos', 'SLOs'],
    ['latency', 'Latency'],
    ['bandwidth', 'Bandwidth'],
    ...(isSide ? [] : [['figures', 'Metrics by run'] as const]),
    ['runs', 'Runs'],
  ] as const;
  const header = resultHeader(
    result,
    facts,
    comparison && hasRegression(comparison) ? [] : [...highlightsOf(model), runsHighlight(model.verdicts)],
    findingsAndNotes(model.findings, model.notes, runs),
  );
  const body = html`${navigation(links)}${header}
<main>${recoveries && html`<section id="recoveries"><h2>Recoveries</h2>${recoveries}</section>`}${baseline && comparison && comparisonSection({ comparison, before: baseline, after: summary, change }, regressionCharts(charted))}
${stepsSection(model.steps)}${overview(model, summary, charts)}${!isSide && metricsSection(charted)}
<div id="details"><details class="fold" id="runs"${runs.length <= 20 && ' open'}><summary>Runs</summary>${runsTable(input)}</details>
${model.latency.length > 0 && html`<details class="fold"><summary>Latency in detail</summary>${latencyTable(model.latency)}</details>`}
<details class="fold" id="all-figures"><summary>All metrics</summary>${allMetricsTable(summary, baseline)}</details></div>
</main>${footerOf(html`summary.json, next to this file, has the metrics of each run.${events !== undefined && html` <a href="${events}" download>${events}</a> has a row for each crash, partition recovery, write and broadcast.`}`)}`;
  return documentOf(`${result.word} · ${plural(runs.length, 'run')} · hearsay`, body);
}

export const pooledText = ({ pooledRuns, runs: { length } }: RunsSummary): string =>
  `${pooledRuns === length ? '' : `${pooledRuns} of `}${plural(length, 'run')} pooled`;

function overview(model: RunsSummary, { totals }: Summary, charts: ChartRegistry): Markup {
  const percentilesOf = (key: string) => (totals === undefined ? [] : storedPercentiles(totals, key));
  const bandwidth = bandwidthTable(model.bandwidth.filter(({ isPrimary }) => isPrimary));
  const legend = 'Payload, unless on the wire. Mean: the median of the runs. Peak: the busiest second of any run.';
  return html`<div class="overview">${latencyPanel(`Latency, ${pooledText(model)}`, model.latency, percentilesOf, charts, model.setup.subject.split(', '))}
<div class="halves">${sloPanel(model.slos)}<section id="bandwidth"><h2>Bandwidth</h2>${bandwidth}<p class="note">${bandwidth === undefined ? 'No traffic was recorded.' : legend}</p></section></div></div>`;
}

function runsTable({ summary: { runs, pairing }, reports, baselineReports = [] }: RunsPage): Markup {
  const hasBaseline = baselineReports.some(Boolean);
  const rows = runs.map((run, index) => {
    const { seed, verdict, isOverloaded, harm: anomalies = [] } = run;
    const report = reports[index];
    const number = report === undefined ? index + 1 : html`<a href="${report}">${index + 1}</a>`;
    const anomalyNote = anomalies.length > 0 && ` allowed anomalies: ${listed(anomalies)}`;
    const expectedNote = run.expected && ` expected failures: ${listed(Object.keys(run.expected))}`;
    const result = html`<span class="badge ${verdict}">${verdict}</span>${expectedNote}${anomalyNote}${isOverloaded && ` (${pairing ? 'not pooled' : 'excluded'}: the host was overloaded)`}`;
    const before = baselineReports[index];
    const baseline = before === undefined ? '' : html`<a href="${before}">run ${index + 1}</a>`;
    return { title: number, cells: [result, seed, ...(hasBaseline ? [baseline] : [])] };
  });
  const columns = ['verdict', 'seed', ...(hasBaseline ? ['baseline'] : [])].map((text) => ({ text }));
  return htmlTable({ title: 'run', columns, rows }, 'narrow');
}
