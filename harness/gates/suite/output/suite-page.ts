/** The page of a suite. It opens with scenarios against results, then shows the regressions, and links to each scenario's own page. */

import type { ChartRenderer } from '../../../../reports/chart.ts';
import { ChartRegistry } from '../../../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../../../reports/document.ts';
import { html, htmlTable, type Markup } from '../../../../reports/html.ts';
import { brief, findingsAndNotes, navigation, resultHeader } from '../../../../reports/sections/overview.ts';
import { stepsTable } from '../../../../reports/sections/steps.ts';
import { bandwidthTable, latencyTable, mark, sloTable } from '../../../../reports/sections/summary-tables.ts';
import { setupFacts } from '../../../../reports/summary/setup.ts';
import { plural } from '../../../util/format.ts';
import { htmlOtherChanges, htmlRows } from '../../multi-run/comparison-table.ts';
import { setupChanges } from '../../multi-run/comparison-text.ts';
import { regressionCharts } from '../../multi-run/metric-charts.ts';
import { pooledText } from '../../multi-run/page.ts';
import { recoveryCharts } from '../../multi-run/recovery-charts.ts';
import { evidenceTables } from './evidence-tables.ts';
import { findingsOf, notesOf, type ScenarioRow, type SuiteSummary, WARNING_LEGEND } from './suite-summary.ts';
import { isDue, phaseTable } from './upgrade-summary.ts';

const idOf = ({ name }: ScenarioRow): string => `scenario-${name}`;
const link = (row: ScenarioRow): Markup =>
  row.report || row.upgrade ? html`<a href="${row.report ?? `#${idOf(row)}`}">${row.name}</a>` : html`${row.name}`;

export function suitePage(summary: SuiteSummary, draw: ChartRenderer): string {
  const charts = new ChartRegistry(draw);
  const { result, facts, rows, heads, cellsOf } = summary;
  const lines = rows.map((row) => {
    const badge = html`<span class="badge ${row.status === 'allowed' ? 'doubt' : row.status}">${row.word}</span>`;
    return { title: html`${mark(row.status)} ${link(row)}`, cells: [badge, ...cellsOf(row)] };
  });
  const header = resultHeader(
    result,
    [...facts, `exit code ${result.exitCode}`],
    [],
    [
      htmlTable({ title: 'scenario', columns: [{ text: 'result' }, ...heads], rows: lines }),
      rows.some(({ status }) => status === 'allowed') && html`<p class="note">${mark('allowed')} ${WARNING_LEGEND}</p>`,
      ...evidenceTables(rows).map(({ title, columns, rows }) =>
        htmlTable({
          title,
          columns: [...columns, { text: '' }],
          rows: rows.map(({ status = 'unknown', title, cells, details }) => ({
            title: html`${mark(status)} ${title}`,
            cells: [...cells, html`${details}`],
          })),
        }),
      ),
      findingsAndNotes(
        findingsOf(summary),
        notesOf(summary),
        [],
        ({ scenario, report, runReport }) =>
          html`<p class="witness">${report && html`<a href="${report}">report</a> · `}${runReport && html`<a href="${runReport}#events">events and logs</a> · `}<code>${scenario.command}</code></p>`,
      ),
    ],
  );
  const body = html`${navigation(rows.map((row) => [idOf(row), row.name]))}${header}
<main><div id="comparison">${rows.map((row) => regressionSection(row, charts))}</div>${rows.map((row) => scenarioSection(row, charts))}</main>${footerOf(html`suite.json, next to this file, has these results.`)}`;
  return documentOf(`${result.word} · ${plural(rows.length, 'scenario')} · hearsay`, body);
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
  const recoveries =
    series && recoveryCharts({ summary: series.runs.summary, baseline: series.runs.baseline, charts }, `${name}-`);
  const details =
    model &&
    html`<p class="note">${setupFacts(model.setup).filter(Boolean).join(' · ')}</p>${model.steps && stepsTable(model.steps)}${model.slos.length > 0 && sloTable(model.slos)}
<details class="fold"${model.slos.length === 0 && ' open'}><summary>Latency and bandwidth, ${pooledText(model)}</summary>${latencyTable(model.latency.filter(({ isPrimary }) => isPrimary))}${bandwidthTable(model.bandwidth.filter(({ isPrimary }) => isPrimary))}</details>`;
  const comparison =
    series?.compared &&
    html`<details class="fold"><summary>Comparison with the baseline</summary>${htmlOtherChanges(series.compared)}</details>`;
  return html`<section id="${idOf(row)}"><h2>${mark(status)} ${name}</h2><p>${brief(outcome.result.reason)}${report && html` · <a href="${report}">full report of ${name}</a>`}</p>${phases(row)}${recoveries}${details}${comparison}</section>`;
}
