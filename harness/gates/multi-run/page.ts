/** The HTML report of several runs, or of their comparison with a baseline. It opens with what failed. */

import type { ChartRenderer } from '../../../reports/chart.ts';
import { ChartRegistry } from '../../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../../reports/document.ts';
import { html, htmlTable, type Markup } from '../../../reports/html.ts';
import {
  brief,
  latencyPanel,
  navigation,
  noteList,
  resultHeader,
  sloPanel,
} from '../../../reports/sections/overview.ts';
import { bandwidthTable, latencyTable, mark } from '../../../reports/sections/summary-tables.ts';
import { comparedBuildLines } from '../../../reports/summary/build.ts';
import { highlightsOf, runsHighlight } from '../../../reports/summary/highlights.ts';
import type { RunRow, RunsFailure, RunsSummary } from '../../../reports/summary/model.ts';
import { storedPercentiles } from '../../../reports/summary/percentiles.ts';
import { type RunsContext, summarizeRuns } from '../../../reports/summary/runs.ts';
import { setupFacts } from '../../../reports/summary/setup.ts';
import type { Summary } from '../../slo/summary.ts';
import { listed, plural } from '../../util/format.ts';
import { compareRuns, setupChanges } from './comparison.ts';
import { comparisonSection } from './comparison-table.ts';
import { allMetricsTable, metricsSection, regressionCharts } from './metric-charts.ts';
import { comparisonOutcome, type GateContext } from './result-line.ts';

export interface RunsPage extends GateContext, Pick<RunsContext, 'interruptedOf'> {
  readonly summary: Summary;
  /** Earlier runs to compare with. */
  readonly baseline?: Summary | undefined;
  /** Relative changes of a metric below this are ignored. */
  readonly change?: number | undefined;
  /** The relative path of each run's report, or undefined if it has none. */
  readonly reports: readonly (string | undefined)[];
  /** The path of the events CSV, or undefined if there is none. */
  readonly events: string | undefined;
}

/** A failure lists this many of its runs with their reasons, and an SLO this many values. */
const MAX_EXAMPLES = 3;
const MAX_VALUES = 40;

export function runsPage(input: RunsPage, draw: ChartRenderer): string {
  const { summary, baseline, events, reports, change, interruptedOf } = input;
  const comparison = baseline && compareRuns(baseline, summary, change);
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
  const failures = model.failures.map((failure) => failureItem(failure, runs));
  const links = [
    ...(comparison === undefined ? [] : [['comparison', 'Comparison'] as const]),
    ['slos', 'SLOs'],
    ['latency', 'Latency'],
    ['bandwidth', 'Bandwidth'],
    ['figures', 'Metrics by run'],
    ['runs', 'Runs'],
  ] as const;
  const header = resultHeader(
    result,
    facts,
    [...highlightsOf(model), runsHighlight(model.verdicts)],
    [failures.length > 0 && html`<ul class="findings">${failures}</ul>`, noteList(model.notes)],
  );
  const body = html`${navigation(links)}${header}
<main>${comparison && comparisonSection({ comparison, before: baseline, after: summary, change }, regressionCharts(charted))}
${overview(model, summary, charts)}${metricsSection(charted)}
<div id="details"><details class="fold" id="runs"${runs.length <= 20 && ' open'}><summary>Runs</summary>${runsTable(input)}</details>
${model.latency.length > 0 && html`<details class="fold"><summary>Latency in detail</summary>${latencyTable(model.latency)}</details>`}
<details class="fold" id="all-figures"><summary>All metrics</summary>${allMetricsTable(summary, baseline)}</details></div>
</main>${footerOf(html`summary.json, next to this file, has the metrics of each run.${events !== undefined && html` <a href="${events}" download>${events}</a> has a row for each crash, partition recovery, write and broadcast.`}`)}`;
  return documentOf(`${result.word} · ${plural(runs.length, 'run')} · hearsay`, body);
}

const runLink = ({ number, report }: RunRow): Markup =>
  report === undefined ? html`run ${number}` : html`<a href="${report}">run ${number}</a>`;

/** An SLO shows its value in every run, or in the failing ones if they are many. A property shows its first runs. */
function failureItem({ status, text, runs, slo }: RunsFailure, allRuns: readonly RunRow[]): Markup {
  const each = slo?.overRuns?.each ?? [];
  const candidates = each.length > 0 && allRuns.length <= MAX_VALUES ? allRuns : runs;
  const shown = candidates.slice(0, slo === undefined ? MAX_EXAMPLES : MAX_VALUES);
  const values = shown.map((run) => {
    const { status: inRun = 'not-due', measured = '–' } = each[run.number - 1] ?? {};
    return html`<li class="${inRun}"><small>${runLink(run)}</small> ${mark(inRun)} ${measured}</li>`;
  });
  const details =
    slo === undefined
      ? runs
          .slice(0, MAX_EXAMPLES)
          .map(
            (run) =>
              html`<p class="witness">${runLink(run)}, seed ${run.seed}${run.detail !== '' && `: ${brief(run.detail)}`}</p>`,
          )
      : values.length > 0 && html`<ul class="by-run">${values}</ul>`;
  const hidden = candidates.length - shown.length;
  return html`<li class="${status}">${mark(status)} <b>${brief(text)}</b>${details}${hidden > 0 && html`<p class="witness">and ${plural(hidden, 'more run')}</p>`}</li>`;
}

function overview(model: RunsSummary, { totals }: Summary, charts: ChartRegistry): Markup {
  const percentilesOf = (key: string) => (totals === undefined ? [] : storedPercentiles(totals, key));
  const bandwidth = bandwidthTable(model.bandwidth.filter(({ isPrimary }) => isPrimary));
  const legend = 'Payload, unless on the wire. Mean: the median of the runs. Peak: the busiest second of any run.';
  return html`<div class="overview">${latencyPanel(`Latency, ${plural(model.pooledRuns, 'run')} pooled`, model.latency, percentilesOf, charts, model.setup.subject.split(', '))}
<div class="halves">${sloPanel(model.slos)}<section id="bandwidth"><h2>Bandwidth</h2>${bandwidth}<p class="note">${bandwidth === undefined ? 'No traffic was recorded.' : legend}</p></section></div></div>`;
}

function runsTable({ summary: { runs }, reports }: RunsPage): Markup {
  const rows = runs.map((run, index) => {
    const { seed, verdict, isOverloaded, harm: anomalies = [] } = run;
    const report = reports[index];
    const number = report === undefined ? index + 1 : html`<a href="${report}">${index + 1}</a>`;
    const anomalyNote = anomalies.length > 0 && ` allowed anomalies: ${listed(anomalies)}`;
    const expectedNote = run.expected && ` expected failures: ${listed(Object.keys(run.expected))}`;
    const result = html`<span class="badge ${verdict}">${verdict}</span>${expectedNote}${anomalyNote}${isOverloaded && ' (excluded: the host was overloaded)'}`;
    return { title: number, cells: [result, seed] };
  });
  return htmlTable({ title: 'run', columns: [{ text: 'verdict' }, { text: 'seed' }], rows }, 'narrow');
}
