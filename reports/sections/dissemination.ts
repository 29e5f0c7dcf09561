/** The dissemination section: how fast broadcasts and writes reached the members. */
import { linksOf } from '../../nemesis/contract/fault.ts';
import { lossRateOf } from '../../nemesis/registry.ts';
import { formatNumber, percent, plural, seconds } from '../../util/format.ts';
import type { ChannelCoverage } from '../chart-data/coverage.ts';
import type { ChartRegistry, LegendEntry } from '../chart-registry.ts';
import { type CoverageGroup, coverageChart, groupItems, MAX_LINES } from '../charts/coverage-chart.ts';
import { type CurvePoint, coverageCurve, curveSettingsOf } from '../coverage-curve.ts';
import { html, htmlTable, type Markup } from '../html.ts';
import { PALETTE } from '../palette.ts';
import { overloadNote, type ReportModel } from '../report-model.ts';
import { latencyTable } from './summary-tables.ts';

/** Undefined if no member reported dissemination (real systems never do) and no views were compared. */
export function disseminationSection(model: ReportModel, charts: ChartRegistry): Markup | undefined {
  const parts = model.coverage.map((coverage, index) => protocolSection(model, charts, coverage, index));
  const convergence = convergenceTable(model);
  if (parts.length === 0 && convergence === undefined) return undefined;
  return html`<section id="coverage"><h2>${disseminationTitle(model)}</h2>${overloadNote(model)}${parts}${convergence}</section>`;
}

/** Returns the section's title, which is "Convergence" if there is no coverage data. */
export function disseminationTitle({ coverage }: ReportModel): string {
  return coverage.length === 0 ? 'Convergence' : 'Dissemination';
}

function protocolSection(model: ReportModel, charts: ChartRegistry, coverage: ChannelCoverage, index: number): Markup {
  const { channel, kind: noun, items, started } = coverage;
  const n = model.plan.members.length;
  const groups = groupItems(items);
  const theory = theoryOf(model, coverage, groups);
  const legend: LegendEntry[] = groups.map((group) => ({
    colour: group.colour,
    text: `median, ${groupName(group)}`,
    line: [],
  }));
  for (const [curveIndex, curve] of theory.entries())
    legend.push({ colour: PALETTE.theory, text: curve.text, line: curveIndex === 0 ? [7, 4] : [2, 3] });
  const linesNote =
    items.length > MAX_LINES
      ? ` The thin lines show about ${MAX_LINES} of them; medians include all.`
      : ' Each thin line is one.';
  const sampleNote =
    items.length < started
      ? `Shown: ${formatNumber(items.length)} of ${plural(started, noun)}, sampled evenly.`
      : `Shown: all ${plural(started, noun)}.`;
  const superseded = coverage.kind === 'write' ? ' A write stops propagating when a newer one replaces it.' : '';
  const curves = theory.map((curve) => curve.points);
  const chart = items.length === 0 ? undefined : coverageChart(`coverage-${index}`, channel, groups, n, curves);
  return html`<h3>${channel}: ${noun}s</h3>
${chart !== undefined && charts.figure(chart, legend, `${sampleNote}${linesNote} 100 % is all ${n} members, including those that are down.${superseded}${theory.length > 0 ? ' Theory: expected values in rounds, without latency, partitions and crashes.' : ''}`)}
${propagationTable(model, coverage)}`;
}

function groupName(group: CoverageGroup): string {
  return group.faults.length === 0 ? 'no fault active' : `during ${group.faults.join(' + ')}`;
}

function propagationTable({ summary, plan }: ReportModel, { channel, kind }: ChannelCoverage): Markup | undefined {
  const names = kind === 'write' ? ['write_p50_ms', 'write_p95_ms', 'write_all_ms'] : ['delivery_ms'];
  const keys = names.map((name) => (plan.channels.length > 1 ? `${channel}/${name}` : name));
  return latencyTable(keys.flatMap((wanted) => summary.latency.filter(({ key }) => key === wanted)));
}

interface TheoryCurve {
  readonly text: string;
  readonly points: readonly CurvePoint[];
}

function theoryOf(model: ReportModel, coverage: ChannelCoverage, groups: readonly CoverageGroup[]): TheoryCurve[] {
  const planned = model.plan.channels.find((channel) => channel.name === coverage.channel);
  const settings = planned === undefined ? undefined : curveSettingsOf(planned);
  if (settings === undefined) return [];
  const n = model.plan.members.length;
  const what = `theory: ${settings.mode}, fanout ${settings.fanout}, rounds of ${settings.roundMs} ms`;
  const out: TheoryCurve[] = [{ text: what, points: coverageCurve(settings, n, 1) }];
  const lossFault = model.plan.faults.find(
    (fault) => linksOf(fault) === 'all' && fault.transport !== 'tcp' && !fault.ports && lossRateOf(fault) > 0,
  );
  if (lossFault !== undefined && groups.some((group) => group.faults.includes(lossFault.type))) {
    const lossRate = lossRateOf(lossFault);
    out.push({ text: `the same with ${percent(lossRate)} loss`, points: coverageCurve(settings, n, 1 - lossRate) });
  }
  return out;
}

function convergenceTable({ channels, facts, timeline }: ReportModel): Markup | undefined {
  const rows = channels.flatMap(({ name, converges }) => {
    const rounds = facts.polls.get(name)?.rounds.size ?? 0;
    if (!converges || rounds === 0 || timeline.healedAt === undefined) return [];
    const { equalAt, unequal } = facts.convergenceOf(name);
    let convergedText = 'unknown: responses are missing';
    if (equalAt !== undefined) convergedText = `${seconds(Math.max(0, equalAt - timeline.healedAt))} after the heal`;
    else if (unequal !== undefined) convergedText = `never: ${unequal.pair.join(' and ')} differ`;
    return { title: name, cells: [formatNumber(rounds), convergedText] };
  });
  if (rows.length === 0) return undefined;
  return html`<h3>Convergence after the heal</h3>${htmlTable({ title: 'protocol', columns: ['polls', { text: 'all views equal' }], rows })}`;
}
