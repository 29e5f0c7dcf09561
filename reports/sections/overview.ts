/** The parts of a first screen that one run and several runs share. They only lay out the summary. */
import { isConfigCaveat } from '../../domain/model/systems/omitted-keys.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { capitalize, plural, sentence } from '../../util/format.ts';
import type { ChartRegistry } from '../chart-registry.ts';
import { PERCENTILE_LEGEND, percentileChart } from '../charts/percentile-chart.ts';
import { type HtmlValue, html, type Markup, noBreakUnits, shorten } from '../html.ts';
import { seriesStyles } from '../series-style.ts';
import { firstScreen, MAX_FINDINGS } from '../summary/findings.ts';
import { latencyLabel } from '../summary/latency.ts';
import type { Finding, Highlight, LatencyRow, Note, Result, RunRow } from '../summary/model.ts';
import type { PercentilePoint } from '../summary/percentiles.ts';
import { latencyTable, mark, sloTable } from './summary-tables.ts';

const MAX_CHARACTERS = 600;

/** Prepares a text of any length for the first screen. */
export const brief = (text: string): string => noBreakUnits(shorten(text, MAX_CHARACTERS));

/** The colour follows the exit code, but a warning is amber. An interrupted run has none, unless it is invalid. */
function toneOf({ word, exitCode, hasWarning }: Result): string {
  if (word === 'invalid' || word === 'failed') return 'invalid';
  return exitCode === EXIT.interrupted ? 'interrupted' : hasWarning ? 'doubt' : word;
}

export function navigation(links: readonly (readonly [id: string, name: string])[]): Markup {
  return html`<nav class="bar" aria-label="Sections"><b>hearsay</b><ul>${links.map(([id, name]) => html`<li><a href="#${id}">${name}</a></li>`)}</ul></nav>`;
}

export function resultHeader(
  result: Result,
  setup: readonly (string | undefined)[],
  highlights: readonly Highlight[],
  below: HtmlValue,
): Markup {
  const tiles = highlights.map(
    ({ title, value = '–', detail, status }) =>
      html`<div><dt>${capitalize(title)}</dt><dd><b>${status && [mark(status), ' ']}${value}</b> ${detail}</dd></div>`,
  );
  return html`<header class="headline ${toneOf(result)}">
<h1 class="result"><span class="word">${result.word.toUpperCase()}</span> <span>${brief(result.reason)}</span></h1>
<p class="setting">${brief(setup.filter(Boolean).join(' · '))}</p>
${tiles.length > 0 && html`<dl class="tiles">${tiles}</dl>`}${below}</header>`;
}

/** A finding lists this many of its runs with their reasons, and an SLO this many values. */
const [MAX_EXAMPLES, MAX_VALUES] = [3, 40];

const runLink = ({ number, report }: RunRow): Markup =>
  report === undefined ? html`run ${number}` : html`<a href="${report}">run ${number}</a>`;

/** An SLO shows its value in every run, or in the failing ones if they are many. A property shows its first runs. */
export function findingItem(
  { status, text, evidence, effects, runs, slo }: Finding,
  allRuns: readonly RunRow[],
  more?: HtmlValue,
) {
  const each = slo?.overRuns?.each ?? [];
  const candidates = each.length > 0 && allRuns.length > 0 && allRuns.length <= MAX_VALUES ? allRuns : runs;
  const shown = candidates.slice(0, slo === undefined ? MAX_EXAMPLES : MAX_VALUES);
  const line = (content: HtmlValue): Markup => html`<p class="witness">${content}</p>`;
  const values = shown.map((run) => {
    const { status: inRun = 'not-due', measured = '–' } = each[run.number - 1] ?? {};
    return html`<li class="${inRun}"><small>${runLink(run)}</small> ${mark(inRun)} ${measured}</li>`;
  });
  const [first, ...others] =
    slo === undefined
      ? runs
          .slice(0, MAX_EXAMPLES)
          .map((run) =>
            line(
              html`${runLink(run)}${run.report && html` (<a href="${run.report}#events">logs</a>)`}, seed ${run.seed}${run.detail !== '' && `: ${brief(run.detail)}`}`,
            ),
          )
      : [values.length > 0 && html`<ul class="by-run">${values}</ul>`];
  const hidden = candidates.length - shown.length;
  const details = [
    first,
    evidence.map((each) => line(each.startsWith('| ') ? html`<code>${each.slice(2)}</code>` : brief(each))),
    effects.map((effect) => line(`As a result, ${brief(effect)}`)),
    others,
    hidden > 0 && line(`and ${plural(hidden, 'more run')}`),
  ];
  return html`<li class="${status}">${mark(status)} <b>${brief(text)}</b>${details}${more}</li>`;
}

const isWarning = ({ kind, text }: Note): boolean => kind === 'host' || isConfigCaveat(text);

export function noteList(notes: readonly Note[]): Markup | undefined {
  const items = notes.map(
    (note) => html`<li${isWarning(note) && html` class="warning"`}>${brief(sentence(note.text))}</li>`,
  );
  return items.length === 0 ? undefined : html`<ul class="notes" aria-label="Notes">${items}</ul>`;
}

/** Shows five items at most, and folds the others. Warnings about the host or the configuration always stay open. */
export function findingsAndNotes(
  findings: readonly Finding[],
  notes: readonly Note[],
  allRuns: readonly RunRow[] = [],
): Markup {
  const listsOf = (some: readonly Finding[], remarks: readonly Note[]): Markup => {
    return html`${some.length > 0 && html`<ul class="findings">${some.map((each) => findingItem(each, allRuns))}</ul>`}${noteList(remarks)}`;
  };
  const [shown] = firstScreen(findings);
  const room = Math.max(0, MAX_FINDINGS - shown.length - notes.filter(isWarning).length);
  const folded = notes.filter((note) => !isWarning(note)).slice(room);
  const others = findings.filter((finding) => !shown.includes(finding));
  const counts = [
    others.length && plural(others.length, 'more finding'),
    folded.length && plural(folded.length, room > 0 ? 'more note' : 'note'),
  ];
  const title = counts.filter(Boolean).join(' and ');
  const open = listsOf(
    shown,
    notes.filter((note) => !folded.includes(note)),
  );
  return html`${open}${title !== '' && html`<details class="more"><summary>${title}</summary>${listsOf(others, folded)}</details>`}`;
}

export function sloPanel(slos: Parameters<typeof sloTable>[0]): Markup {
  const none = html`<p class="note">None. The command <code>init</code> proposes some.</p>`;
  return html`<section id="slos"><h2>SLOs</h2>${slos.length === 0 ? none : sloTable(slos)}</section>`;
}

/** The first-screen latencies beside their percentile plot. */
export function latencyPanel(
  heading: string,
  latency: readonly LatencyRow[],
  percentilesOf: (key: string) => readonly PercentilePoint[],
  charts: ChartRegistry,
  protocols: readonly string[] = [],
): Markup {
  const rows = latency.filter(({ isPrimary }) => isPrimary);
  const styleOf = seriesStyles(
    rows.map(({ key }) => key),
    protocols,
  );
  const series = rows.map((row) => ({
    name: latencyLabel(row),
    ...styleOf(row.key),
    points: percentilesOf(row.key),
  }));
  const chart = percentileChart('percentiles', 'Latency by percentile, one line for each row of the table', series);
  return html`<section id="latency" class="beside"><div><h2>${heading}</h2>${latencyTable(rows, styleOf) ?? html`<p class="note">No samples.</p>`}</div>${chart && charts.compactFigure(chart, [], PERCENTILE_LEGEND)}</section>`;
}
