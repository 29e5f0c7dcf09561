/** The section on resources: each member's CPU, memory, open files and disk space over time, under the faults. */
import { CPU, HELD_RESOURCES } from '../../domain/facts/metrics/declarations/resources.ts';
import type { UsageSeries } from '../../domain/facts/usage.ts';
import { capitalize } from '../../util/format.ts';
import { TimeGrid } from '../chart-data/time-grid.ts';
import type { ChartRegistry } from '../chart-registry.ts';
import { background, round, timeAxis } from '../charts/frame.ts';
import { html, type Markup, shorten } from '../html.ts';
import { seriesColour } from '../palette.ts';
import { faultLegend, type ReportModel } from '../report-model.ts';
import { resourcesText } from '../summary/resources.ts';

const MAX_MEMBERS = 10;

/** A process is a line of its own, so a restart shows as a gap. */
interface ProcessLine {
  readonly member: string;
  /** `t` is in seconds. */
  readonly points: readonly { readonly t: number; readonly y: number }[];
}

const cpuLine = ({ member, cpuSpans }: UsageSeries): ProcessLine => ({
  member,
  points: cpuSpans.map(({ since, time, cpuMs }) => ({ t: (since + time) / 2e9, y: (1e6 * cpuMs) / (time - since) })),
});

const levelLine = ({ member, points }: UsageSeries): ProcessLine => ({
  member,
  points: points.map(({ time, high }) => ({ t: time / 1e9, y: high })),
});

const MAX_BINS = 240;

/** Joins the processes of each member, and keeps the highest value in each bin. */
export function peaksByMember(processes: readonly ProcessLine[], endS: number): ProcessLine[] {
  const grid = new TimeGrid(endS * 1e9, MAX_BINS);
  return [...Map.groupBy(processes, ({ member }) => member)].map(([member, own]) => {
    const all = own.flatMap(({ points }) => points).filter(({ t }) => t <= endS);
    const bins = [...Map.groupBy(all, ({ t }) => grid.bin(t * 1e9)).values()];
    return { member, points: bins.map((points) => points.reduce((a, b) => (b.y > a.y ? b : a))) };
  });
}

export function resourcesSection(model: ReportModel, charts: ChartRegistry): Markup | undefined {
  const { usage } = model.facts;
  const text = resourcesText(model.verdict);
  if (text === undefined) return undefined;
  const figures = [
    figure(model, charts, CPU, usage.of('cpuMs').map(cpuLine)),
    ...HELD_RESOURCES.map(({ field, level }) => figure(model, charts, level, usage.of(field).map(levelLine))),
  ];
  return html`<section id="resources"><h2>Resources per member</h2><p>${capitalize(text.replaceAll('\n', '. Group '))}.</p>
<p class="note">CPU is the mean of the running members during the load. The others are the most of any member, with any steady growth in brackets.</p>${figures}</section>`;
}

/** Undefined if the resource was not measured, or if one number says all. */
function figure(
  model: ReportModel,
  charts: ChartRegistry,
  { name, title, unit }: typeof CPU,
  processes: readonly ProcessLine[],
): Markup | undefined {
  const drawn = model.excerpt ? peaksByMember(processes, model.frame.endS) : processes;
  const all = drawn.flatMap(({ member, points }, process) =>
    points.filter(({ t }) => t <= model.frame.endS).map((point) => ({ ...point, member, process })),
  );
  if (all.every(({ y }) => y === all[0]?.y)) return undefined;
  all.sort((a, b) => b.y - a.y);
  const byPeak = [...new Set(all.map(({ member }) => member))];
  const members = model.plan.members
    .map((each) => each.name)
    .filter((each) => byPeak.slice(0, MAX_MEMBERS).includes(each));
  const values = all
    .filter(({ member }) => members.includes(member))
    .map(({ t, y, member, process }) => ({
      t: round(t),
      y: Number(y.toPrecision(4)),
      process,
      colour: seriesColour(members.indexOf(member)),
    }));
  const y = {
    field: 'y',
    type: 'quantitative',
    scale: { domain: [0, 1.05 * (all[0]?.y ?? 1)], nice: false },
    axis: { title: unit === 'count' ? title : unit, format: unit === 'bytes' ? '~s' : ',~f', tickCount: 4 },
  };
  const lines = {
    data: { values },
    mark: { type: 'line', strokeWidth: 1.6 },
    encoding: {
      x: timeAxis(model.frame),
      y,
      color: { field: 'colour', type: 'nominal', scale: null },
      detail: { field: 'process', type: 'nominal' },
    },
  };
  const label = `${capitalize(title)} of ${byPeak.length > MAX_MEMBERS ? `the ${MAX_MEMBERS} members with the highest peaks` : 'each member'} over time`;
  const chart = { id: name.replaceAll('_', '-'), label, heightPx: 120, layers: [...background(model.frame), lines] };
  const legend = members.map((member, index) => ({ colour: seriesColour(index), text: shorten(member, 60), line: [] }));
  return html`<h3>${capitalize(title)}</h3>${charts.figure(chart, [...legend, ...faultLegend(model)], `${label}${model.excerpt ? ': its peaks, across restarts' : ''}.`)}`;
}
