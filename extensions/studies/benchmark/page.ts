/** The benchmark's HTML page: the trade-off chart, the headline results, then a section per scenario. */

import { sep } from 'node:path';
import type { ChartRenderer } from '../../../reports/chart.ts';
import { ChartRegistry } from '../../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../../reports/document.ts';
import { html, type Markup, SCROLL_ATTRS } from '../../../reports/html.ts';
import { versionOf } from '../../../reports/system-version.ts';
import { capitalize, plural } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { LEGEND, pointsChart, pointsOf } from './chart.ts';
import { headlinesOf } from './headlines.ts';
import { measureOf } from './measures.ts';
import { METHOD } from './method.ts';
import { maxRunCount, type ScenarioResult, titleOf } from './results.ts';
import { settingsText, type TableValue, tableOf } from './scenario-table.ts';
import { tradeoffChart } from './tradeoff-chart.ts';

const listOf = (items: readonly (string | Markup)[]): Markup =>
  html`<ul class="story">${items.map((item) => html`<li>${item}</li>`)}</ul>`;

/** `absent` lists the systems that could not run, each with the reason. */
export function benchmarkPage(
  results: readonly ScenarioResult[],
  absent: readonly string[],
  draw: ChartRenderer,
): string {
  const charts = new ChartRegistry(draw);
  const runs = results.flatMap(({ rows }) => rows.flatMap((row) => row.runs));
  const maxRuns = maxRunCount(results);
  const sizes = [...new Set(results.map(({ scenario }) => scenario.members))].join(' or ');
  const headlines = headlinesOf(results).map(({ question, text }) => html`<b>${question}</b> ${text}`);
  const body = html`<main><p class="brand">hearsay benchmark</p>
<h1>Gossip systems under the same faults</h1>
<p>Clusters of ${sizes} members, up to ${plural(maxRuns, 'run')} for each value. See <a href="#method">the method</a> and <a href="#systems">the notes on each system</a>.</p>
${lead(results, charts)}
${headlines.length > 0 && html`<h2>With default settings</h2>${listOf(headlines)}`}
<h2>Results by case</h2>
${results.map((result, index) => section(result, index, maxRuns, charts))}
<h2 id="method">Method</h2>
${listOf([...METHOD, `Measured on ${[...new Set(runs.map(({ where }) => where))].join('; ')}.`])}
<h2 id="systems">Systems</h2>
${systemSections(results)}
${absent.length > 0 && html`<h3>Not measured</h3>${listOf(absent)}`}</main>
${footerOf(html`benchmark.csv beside this file has a row for each run.`)}`;
  return documentOf('Gossip systems under the same faults · hearsay', body);
}

function lead(results: readonly ScenarioResult[], charts: ChartRegistry): Markup | undefined {
  const result = results.find(({ scenario }) => scenario.curve === true);
  const idle = results.find(({ scenario }) => scenario.shows.includes('idle'));
  const chart = result && tradeoffChart(result, idle);
  if (result === undefined || chart === undefined) return undefined;
  const caption = `Each curve is one system over its timeout settings; closer to the lower left is better. A diamond marks the defaults, to which the idle bandwidth applies. A triangle marks a crash that was not detected in time. Bars are 95% confidence intervals. Here a false positive is any member marked dead that had not crashed: no detector can tell a stall from a crash, so each curve must rise once detection is faster than a stall.`;
  return html`<h2>${chart.label}</h2><p>${result.scenario.question}</p>${charts.figure(chart, [], caption, chart.label)}`;
}

function section(result: ScenarioResult, index: number, maxRuns: number, charts: ChartRegistry): Markup {
  const { question, shows, name, from, note, curve } = result.scenario;
  const [main = 'all'] = shows;
  const { title, unit } = measureOf(main);
  const points = curve === true ? [] : pointsOf(main, result.rows);
  const legend = points.some(({ column }) => column === 'tuned') ? LEGEND : [];
  const caption = `${capitalize(title)}. Each small dot is one run.`;
  const chart =
    points.length > 0 &&
    charts.figure(pointsChart(`question-${index}`, question, unit, points), legend, caption, question);
  const { heads, rows, notes } = tableOf(result, maxRuns);
  const definitions = shows.map((measure) => `${capitalize(measureOf(measure).title)}: ${measureOf(measure).doc}. `);
  return html`<section id="case-${index}"><h3>${question}</h3>${note !== undefined && html`<p>${note}</p>`}${chart}
<div class="scroll"${SCROLL_ATTRS}><table><thead><tr><th>system</th>${heads.map((head) => html`<th class="number">${head}</th>`)}</tr></thead>
<tbody>${rows.map((row) => html`<tr><th>${row.title}</th>${row.values.map(valueMarkup)}</tr>`)}</tbody></table></div>
${notes.map((text) => html`<p class="note">${text}</p>`)}
<p class="note">${definitions}${from && `Based on ${from}. `}A value links to a typical run. To repeat a row: <code>hearsay benchmark --cases ${shellQuote(name)} --system NAME --out NEW</code></p></section>`;
}

const urlPath = (dir: string): string => dir.split(sep).map(encodeURIComponent).join('/');

const valueMarkup = ({ text, example }: TableValue): Markup =>
  html`<td class="number">${example === undefined ? text : html`<a href="./${urlPath(example)}/report.html">${text}</a>`}</td>`;

function systemSections(results: readonly ScenarioResult[]): Markup[] {
  const all = results.flatMap(({ rows }) => rows);
  const titles = new Map(all.map(({ cell }) => [cell.contender, titleOf(cell)]));
  return [...titles].map(([contender, title]) => {
    const { name, settings, tuned, untuned, curve = [], notes = [] } = contender;
    const rows = all.filter((row) => row.cell.contender === contender);
    const versions = new Set(
      rows.flatMap(({ runs }) => runs.flatMap(({ version }) => versionOf(version) ?? version ?? [])),
    );
    const ran = (prefix: string): boolean => rows.some((row) => row.cell.column.startsWith(prefix));
    const facts = [
      versions.size > 0 && `Version: ${[...versions].join('; ')}.`,
      `Settings: ${settingsText(settings) || 'default timeouts'}.`,
      ran('tuned') && `Tuned: ${settingsText(tuned) || 'the same'}.`,
      untuned !== undefined && `Not tuned: ${untuned}`,
      ran('curve') && `Curve: ${curve.map(settingsText).join('; ')}.`,
    ].filter((fact) => fact !== false);
    return html`<h3>${title}</h3>${listOf([html`<code>--system ${shellQuote(name)}</code> ${facts.join(' ')}`, ...notes])}`;
  });
}
