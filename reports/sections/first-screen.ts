import { roleOf } from '../../domain/model/recorded/run-label.ts';
import { formatNumber, plural } from '../../util/format.ts';
import type { ChartRegistry } from '../chart-registry.ts';
import { bandwidthChart } from '../charts/bandwidth-chart.ts';
import { html, htmlTable, type Markup, tableFrame } from '../html.ts';
import { PALETTE } from '../palette.ts';
import { faultLegend, protocolsOf, type ReportModel } from '../report-model.ts';
import { protocolColour } from '../series-style.ts';
import { errorRateHighlight, highlightsOf, propertyHighlights } from '../summary/highlights.ts';
import type { RunSummary } from '../summary/model.ts';
import { sampledPercentiles } from '../summary/percentiles.ts';
import { propertyGroups } from '../summary/properties.ts';
import { effectText, setupFacts } from '../summary/setup.ts';
import { brief, findingsAndNotes, latencyPanel, resultHeader, sloPanel } from './overview.ts';
import { bandwidthTable, mark } from './summary-tables.ts';

/** The sections below list the rest. */
const MAX_FAULTS = 8;

/** A gate may accept a run that is invalid, or fail although each run is valid. */
export function runFacts({ summary, verdict, environment }: ReportModel): (string | undefined)[] {
  const { setup, result } = summary;
  const facts = [...setupFacts(setup), faultCounts(summary), `seed ${verdict.seed}`, setup.build];
  return roleOf(environment?.run) === 'scenario'
    ? [
        environment?.run,
        ...facts,
        `exit code ${result.exitCode} for this run alone; its scenario is decided over all runs`,
      ]
    : [...facts, `exit code ${result.exitCode}`];
}

export function runHeader(model: ReportModel): Markup {
  const { summary, timeline, verdict } = model;
  const [{ result }, facts] = [summary, runFacts(model)];
  const incomplete =
    timeline.end === undefined
      ? 'the history is truncated: its last line is missing'
      : timeline.end === 'interrupted' && 'the run was interrupted before its planned end';
  const notes = [...summary.first.notes, ...(incomplete ? [{ kind: 'host' as const, text: incomplete }] : [])];
  return resultHeader(
    result,
    facts,
    [...propertyHighlights(summary.first.properties), ...highlightsOf(summary), errorRateHighlight(verdict)],
    findingsAndNotes(summary.findings, notes),
  );
}

function faultCounts({ faults }: RunSummary): string {
  const counts = new Map<string, number>();
  for (const { type } of faults) counts.set(type, (counts.get(type) ?? 0) + 1);
  return (
    [...counts].map(([type, count]) => (count === 1 ? type : `${formatNumber(count)} × ${type}`)).join(', ') ||
    'no faults'
  );
}

export function runOverview(model: ReportModel, charts: ChartRegistry): Markup {
  const { summary, verdict } = model;
  const latency = latencyPanel(
    'Latency',
    summary.latency,
    (key) => sampledPercentiles(verdict, key),
    charts,
    protocolsOf(model),
  );
  const [slos, checked] = [sloPanel(summary.slos), [propertiesPanel(summary), !summary.steps && faultsPanel(summary)]];
  // The side column holds the SLOs if there are any, and has no room for more.
  const hasSlos = summary.slos.length > 0;
  return html`<div class="overview"><div>${recoveryPanel(summary)}${bandwidthPanel(model, charts)}${latency}${hasSlos && html`<div class="halves">${checked}</div>`}</div><div class="side">${!hasSlos && checked}${slos}</div></div>`;
}

export function byzantineSection({ byzantine }: RunSummary): Markup | undefined {
  if (byzantine === undefined) return undefined;
  const { rule, table, remarks } = byzantine;
  return html`<section id="byzantine"><h2>Byzantine members</h2><p>${rule}</p>${htmlTable(table)}${remarks.map((text) => html`<p class="note">${text}</p>`)}</section>`;
}

function recoveryPanel({ first: { recovery } }: RunSummary): Markup | undefined {
  if (recovery.length === 0) return undefined;
  const rows = recovery.map(({ title, value, detail }) => ({ title, cells: [value, detail] }));
  return html`<section id="recovery"><h2>Recovery</h2>${htmlTable({ title: 'time', columns: ['longest', { text: 'meaning' }], rows })}</section>`;
}

function bandwidthPanel(model: ReportModel, charts: ChartRegistry): Markup {
  const rows = model.summary.bandwidth.filter(({ isPrimary }) => isPrimary);
  if (rows.length === 0)
    return html`<section id="bandwidth"><h2>Bandwidth</h2><p class="note">No traffic was recorded.</p></section>`;
  const protocols = protocolsOf(model).map((name, _, all) => ({ name, colour: protocolColour(name, all) }));
  const chart = bandwidthChart(model.frame, model.facts.traffic, protocols);
  const legend = [{ colour: PALETTE.theory, text: 'busiest member', line: [] }, ...faultLegend(model)];
  const colourOf = ({ title }: (typeof rows)[number]) => protocols.find(({ name }) => name === title)?.colour;
  return html`<section id="bandwidth" class="beside"><div><h2>Bandwidth</h2>${bandwidthTable(rows, colourOf)}<p class="note">Payload, unless on the wire. Mean: over the load. Peak: any member's busiest second.</p></div>${chart && charts.compactFigure(chart, legend, 'Areas: the mean sent per member, by protocol.')}</section>`;
}

function propertiesPanel({ first: { properties } }: RunSummary): Markup {
  const rows = propertyGroups(properties).map(
    ({ status, label, names }) =>
      html`<tr><th scope="row" class="when">${mark(status)} ${label}</th><td>${names.join(', ')}</td></tr>`,
  );
  return html`<section id="checked"><h2>Properties</h2>${rows.length === 0 ? html`<p class="note">None.</p>` : tableFrame([{ text: 'protocol' }, { text: 'properties' }], html`<tbody>${rows}</tbody>`)}</section>`;
}

function faultsPanel({ faults }: RunSummary): Markup {
  const rows = faults
    .slice(0, MAX_FAULTS)
    .map(
      (fault) =>
        html`<tr><th scope="row">${fault.type}</th><td class="when">${formatNumber(fault.fromMs / 1000)}-${formatNumber(fault.untilMs / 1000)} s</td><td class="wraps">${brief(fault.parameters)} <small>${brief(effectText(fault))}</small></td></tr>`,
    );
  const hidden = faults.length - rows.length;
  return html`<section id="injected"><h2>Faults injected</h2>${rows.length === 0 ? html`<p class="note">None.</p>` : tableFrame([{ text: 'fault' }, { text: 'window' }, { text: 'targets and effect' }], html`<tbody>${rows}</tbody>`)}${hidden > 0 && html`<p class="note">${plural(hidden, 'more fault')} under <a href="#effects">Fault effects</a>.</p>`}</section>`;
}
