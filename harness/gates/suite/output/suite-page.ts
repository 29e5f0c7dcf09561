/** The page of a suite. Below its screen come the distributions and the regressions, and links to each scenario's page. */

import type { ChartRenderer } from '../../../../reports/chart.ts';
import { ChartRegistry } from '../../../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../../../reports/document.ts';
import { html, htmlTable, type Markup } from '../../../../reports/html.ts';
import { brief, findingItem, navigation, noteList } from '../../../../reports/sections/overview.ts';
import { stepsTable } from '../../../../reports/sections/steps.ts';
import { bandwidthTable, latencyTable, mark, sloTable } from '../../../../reports/sections/summary-tables.ts';
import { setupFacts } from '../../../../reports/summary/setup.ts';
import { plural } from '../../../../util/format.ts';
import { formatCommand } from '../../../app/execution/artifacts.ts';
import { htmlOtherChanges, htmlRows } from '../../multi-run/comparison-table.ts';
import { setupChanges } from '../../multi-run/comparison-text.ts';
import { regressionCharts } from '../../multi-run/metric-charts.ts';
import { pooledText } from '../../multi-run/page.ts';
import { recoveryCharts } from '../../multi-run/recovery-charts.ts';
import { ALL_FINDINGS, screenHeader } from '../screen/html.ts';
import type { Screen } from '../screen/model.ts';
import { findingsOf, notesOf, type ScenarioRow, type SuiteSummary, WARNING_LEGEND } from './suite-summary.ts';
import { isDue, phaseTable } from './upgrade-summary.ts';

const idOf = ({ name }: ScenarioRow): string => `scenario-${name}`;
const link = (row: ScenarioRow): Markup =>
  row.report || row.upgrade ? html`<a href="${row.report ?? `#${idOf(row)}`}">${row.name}</a>` : html`${row.name}`;

export function suitePage(summary: SuiteSummary, screen: Screen, draw: ChartRenderer): string {
  const charts = new ChartRegistry(draw);
  const { result, rows, heads, cellsOf } = summary;
  const lines = rows.map((row) => {
    const badge = html`<span class="badge ${row.status === 'allowed' ? 'doubt' : row.status}">${row.word}</span>`;
    return { title: html`${mark(row.status)} ${link(row)}`, cells: [badge, ...cellsOf(row)] };
  });
  const legend =
    rows.some(({ status }) => status === 'allowed') && html`<p class="note">${mark('allowed')} ${WARNING_LEGEND}</p>`;
  const [findings, notes] = [findingsOf(summary), notesOf(summary)];
  const all = findings.map((each) =>
    findingItem(
      each,
      [],
      html`<p class="witness">${each.report && html`<a href="${each.report}">report</a> · `}${each.runReport && html`<a href="${each.runReport}#events">events and logs</a> · `}<code>${each.scenario.command}</code></p>`,
    ),
  );
  const body = html`${navigation([
    ['scenarios', 'Scenarios'],
    [ALL_FINDINGS, 'All findings and notes'],
  ])}${screenHeader(screen)}
<main>${rows.filter(isMeasured).map((row) => distributionSection(row, charts))}<div id="comparison">${rows.map((row) => regressionSection(row, charts))}</div>
<section id="scenarios"><h2>Scenarios</h2>${htmlTable({ title: 'scenario', columns: [{ text: 'result' }, ...heads], rows: lines })}${legend}${rows.map((row) => scenarioSection(row, charts))}</section>
<details class="fold"><summary>${plural(findings.length, 'finding')} and ${plural(notes.length, 'note')} in full</summary><div id="${ALL_FINDINGS}"><ul class="findings">${all}</ul>${noteList(notes)}</div></details></main>${footerOf(html`suite.json, next to this file, has these results. A run that passes, or fails like an earlier one, has only a brief page, until <code>${formatCommand('check RUN --write')}</code> writes the whole.`)}`;
  return documentOf(`${result.word} · ${plural(rows.length, 'scenario')} · hearsay`, body);
}

const isMeasured = ({ series }: ScenarioRow): boolean =>
  series !== undefined &&
  (series.model.slos.some(({ overRuns }) => overRuns?.tally?.ofRecoveries) ||
    series.compared?.comparison.primary.some(({ isOwn }) => isOwn) === true);

const recoveriesOf = ({ name, series }: ScenarioRow, charts: ChartRegistry): Markup | undefined =>
  series && recoveryCharts({ summary: series.runs.summary, baseline: series.runs.baseline, charts }, `${name}-`);

function distributionSection(row: ScenarioRow, charts: ChartRegistry): Markup | undefined {
  const cards = recoveriesOf(row, charts);
  return cards && html`<section><h2>Recoveries in ${link(row)}</h2>${cards}</section>`;
}

function regressionSection(row: ScenarioRow, charts: ChartRegistry): Markup | undefined {
  const table = row.series?.compared;
  if (table === undefined) return undefined;
  const cards = regressionCharts({ ...table, summary: table.after, baseline: table.before, charts }, `${row.name}-`);
  const changes = setupChanges(table.before, table.after);
  const note = changes.length > 0 && html`<p class="note">changed: ${changes.join('; ')}</p>`;
  return (
    cards && html`<section><h2>Regressions in ${link(row)}</h2>${note}${htmlRows(table, 'worse')}${cards}</section>`
  );
}

function phases({ name, upgrade }: ScenarioRow): Markup | undefined {
  if (upgrade === undefined || !isDue(upgrade)) return undefined;
  const table = phaseTable(name, upgrade);
  const rows = table.rows.map(({ status = 'unknown', title, cells, details }, index) => {
    const reports = Object.entries(upgrade.phases[index]?.reports ?? {});
    const links = reports.map(([arm, report], at) => html`${at > 0 && '· '}<a href="${name}/${report}">${arm}</a> `);
    return { title: html`${mark(status)} ${title}`, cells: [...cells, html`${links}${details}`] };
  });
  return html`${htmlTable({ title: 'phase', columns: [...table.columns, { text: 'runs' }], rows })}<p class="note">A control runs the same steps from the old build to itself. A phase may lack the values that its control lacks.</p>`;
}

function scenarioSection(row: ScenarioRow, charts: ChartRegistry): Markup {
  const { name, status, report, series, outcome } = row;
  const model = series?.model;
  const recoveries = !isMeasured(row) && recoveriesOf(row, charts);
  const details =
    model &&
    html`<p class="note">${setupFacts(model.setup).filter(Boolean).join(' · ')}</p>${model.steps && stepsTable(model.steps)}${model.slos.length > 0 && sloTable(model.slos)}
<details class="fold"${model.slos.length === 0 && ' open'}><summary>Latency and bandwidth, ${pooledText(model)}</summary>${latencyTable(model.latency.filter(({ isPrimary }) => isPrimary))}${bandwidthTable(model.bandwidth.filter(({ isPrimary }) => isPrimary))}</details>`;
  const comparison =
    series?.compared &&
    html`<details class="fold"><summary>Comparison with the baseline</summary>${htmlOtherChanges(series.compared)}</details>`;
  return html`<details class="fold"><summary>${mark(status)} ${name}</summary><section id="${idOf(row)}"><p>${brief(outcome.result.reason)}${report && html` · <a href="${report}">full report of ${name}</a>`}</p>${phases(row)}${recoveries}${details}${comparison}</section></details>`;
}
