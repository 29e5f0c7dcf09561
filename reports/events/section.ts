/** The list of a run's events, below a timeline on which to select a range. Without its script, it shows a few rows. */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { formatInOneUnit, formatNumber, listed, plural } from '../../util/format.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { html, inertJson, type Markup, trusted } from '../html.ts';
import { faultColour } from '../palette.ts';
import type { ReportModel } from '../report-model.ts';
import { EVENT_KINDS, type ListData, type RunEvent } from './event.ts';
import type { HistoryEvents } from './history-events.ts';
import { LogEvents } from './log-events.ts';
import { BUDGETS, selectEvents } from './select-events.ts';
import { suspectTimeOf, timedViolations } from './suspect-time.ts';

export { default as EVENTS_SCRIPT } from './browser/list.js?raw' with { type: 'text' };

const [MAX_LANES, MAX_NAMED, ROWS_WITHOUT_SCRIPT] = [12, 12, 30];
/** The width of a lane, in the units of its SVG. */
const WIDTH = 500;

/** `history` is undefined for a report without charts, which has only the links to the logs. */
export function eventsSection(model: ReportModel, history: HistoryEvents | undefined): Markup {
  const { logs = [], startedAt } = model.logs ?? {};
  const links = logs.slice(0, MAX_NAMED).map(({ path, member, bytes }, index) => {
    const href = path.split('/').map(encodeURIComponent).join('/');
    return html`${index > 0 && ', '}<a href="${href}">${member}.log</a> (${formatInOneUnit('bytes', [bytes])})`;
  });
  const untimed = logs.filter(({ isTimed, bytes }) => !isTimed && bytes > 0);
  const files = html`<p class="note">${logs.length > 0 && html`The whole logs: ${links}${logs.length > MAX_NAMED && `, and ${logs.length - MAX_NAMED} more beside them`}. `}${untimed.length > 0 && `${plural(untimed.length, 'log was', 'logs were')} stored without times, and cannot be listed. `}${startedAt && `Time 0 was at ${startedAt}.`}</p>`;
  return html`<section id="events"><h2>Events and logs</h2>${history && eventList(model, history)}${files}</section>`;
}

function eventList(model: ReportModel, history: HistoryEvents): Markup {
  const { plan, verdict, timeline } = model;
  const endMs = Math.ceil(timeline.lastTime / NS_PER_MS);
  const violations = timedViolations(verdict).map(
    ({ property: { name, witness, reason }, ms }): RunEvent => ({
      ms: Math.min(Math.ceil(ms), endMs),
      kind: 'violation',
      tone: 'error',
      text: `${name}: ${witness?.summary ?? reason}`.slice(0, 1000),
    }),
  );
  const suspect = suspectTimeOf(plan, verdict);
  const focusMs = violations[0]?.ms ?? (verdict.exitCode === 0 ? 0 : endMs);
  const logs = (model.logs?.logs ?? []).filter(({ isTimed }) => isTimed);
  const { events: selected, omitted } = selectEvents(
    history.end(),
    { logs, reader: new LogEvents(logs, suspect) },
    [suspect?.fromMs ?? (timeline.faults[0]?.from ?? 0) / NS_PER_MS, focusMs || endMs],
    verdict.exitCode === 0 ? BUDGETS.passed : BUDGETS.failed,
  );
  const events = [...selected, ...violations].sort((a, b) => a.ms - b.ms);
  // A cluster can take much longer to form than the run lasts.
  const axisMs = [Math.max(Math.min(0, events[0]?.ms ?? 0), -Math.ceil(endMs / 5)), Math.max(1, endMs)] as const;
  const data: ListData = { events, focusMs, axisMs };
  const members = [...new Set([...plan.members.map(({ name }) => name), ...logs.map(({ member }) => member)])];
  const shown = events.filter(({ kind }) => kind !== 'operation');
  const focus = countBefore(shown.length, (index) => (shown[index]?.ms ?? 0) <= focusMs);
  const first = Math.max(0, focus - ROWS_WITHOUT_SCRIPT);
  const rows = shown.slice(first, first + ROWS_WITHOUT_SCRIPT).map(rowOf);
  const more = omitted.length > MAX_NAMED ? [plural(omitted.length - MAX_NAMED, 'more part')] : [];
  return html`${lanes(model, data, members)}${controls(events, members)}
<div class="event-list" tabindex="0" role="group" aria-label="Events by time"><button type="button" name="earlier" hidden="">Show earlier events</button><table><thead><tr><th scope="col">seconds</th><th scope="col">member</th><th scope="col">kind</th><th scope="col">event</th></tr></thead><tbody>${rows}</tbody></table><button type="button" name="later" hidden="">Show later events</button></div>
<p class="note" role="status">Scripts are off, so only ${plural(rows.length, 'event')} are shown.</p>
${suspect && events.some(({ isNew }) => isNew) && html`<p class="note">A log line is <b>new</b> if no member logged one like it before ${formatNumber(suspect.fromMs / 1000)} s, while the run was healthy.</p>`}
${omitted.length > 0 && html`<p class="note" id="omitted-events">To stay small, this page leaves out ${listed([...omitted.slice(0, MAX_NAMED), ...more])}. It keeps what is nearest to the start, the fault and ${suspect ? 'the violation' : 'the end'}.</p>`}
<script type="application/json">${trusted(inertJson(data))}</script>`;
}

function rowOf({ ms, member, kind, text, tone, isNew }: RunEvent): Markup {
  const classes = [kind, tone, isNew && 'new'].filter(Boolean).join(' ');
  return html`<tr class="${classes}"><th scope="row">${(ms / 1000).toFixed(3)}</th><td>${member}</td><td>${kind}</td><td>${text}</td></tr>`;
}

function controls(events: readonly RunEvent[], members: readonly string[]): Markup {
  const present = new Set<string>(events.map(({ kind }) => kind));
  const kinds = Object.entries(EVENT_KINDS).flatMap(([kind, label]) =>
    present.has(kind) && kind !== 'violation'
      ? html`<label><input type="checkbox" name="kind" value="${kind}"${kind !== 'operation' && trusted(' checked=""')}> ${label}</label>`
      : [],
  );
  const time = (name: string, label: string): Markup =>
    html`<label>${label} <input type="number" name="${name}" step="any"> s</label>`;
  return html`<form class="event-filters" hidden="" autocomplete="off"><label>Search <input type="search" name="search"></label><label>Member <select name="member"><option value="">all</option>${members.map((name) => html`<option>${name}</option>`)}</select></label>${time('from', 'From')}${time('until', 'To')}<button type="reset">Reset</button>
<fieldset><legend>Show</legend>${kinds}${events.some(({ isNew }) => isNew) && html`<label><input type="checkbox" name="new"> of the logs, only new lines</label>`}</fieldset></form>`;
}

/** A lane has the faults, or a member's downtimes. The script adds the events that pass the filters. */
function lanes({ timeline }: ReportModel, { axisMs, events }: ListData, members: readonly string[]): Markup {
  const [fromMs, untilMs] = axisMs;
  const xOf = (ms: number): number =>
    Math.round((10 * WIDTH * (Math.min(untilMs, Math.max(fromMs, ms)) - fromMs)) / (untilMs - fromMs)) / 10;
  const bars = (windows: readonly { from: number; until: number; colour: string }[]): Markup[] => {
    const drawn = windows.map(({ from, until, colour }) => {
      const x = Math.floor(xOf(from / NS_PER_MS));
      const width = Math.max(1, Math.round(xOf(until / NS_PER_MS) - x));
      return html`<rect x="${x}" width="${width}" height="10" fill="${colour}" opacity="0.45"/>`;
    });
    return [...new Map(drawn.map((bar) => [bar.text, bar])).values()];
  };
  const marks = events
    .filter(({ kind }) => kind === 'violation')
    .map(({ ms }) => html`<path class="violated" d="M${xOf(ms)} 0v10"/>`);
  const lane = (label: string, member: string | undefined, content: readonly Markup[]): Markup =>
    html`<span>${label}</span><svg viewBox="0 0 ${WIDTH} 10" width="${WIDTH}" height="16" preserveAspectRatio="none" aria-hidden="true"${member !== undefined && html` data-member="${member}"`}>${content}<path class="ticks"/><path class="ticks loud"/>${marks}<rect class="range" height="10" width="0"/></svg>`;
  const downtimes = (member: string) =>
    (timeline.actualUptimes.get(member) ?? []).flatMap(({ until }, index, all) =>
      until === Infinity ? [] : { from: until, until: all[index + 1]?.from ?? Infinity, colour: '#8a8a8a' },
    );
  const ticks = [0, 1, 2, 3, 4].map(
    (index) => html`<span>${((fromMs + ((untilMs - fromMs) * index) / 4) / 1000).toFixed(1)} s</span>`,
  );
  return html`<div class="event-lanes" aria-hidden="true">${lane('faults', undefined, bars(timeline.faults.map((fault) => ({ ...fault, colour: faultColour(fault.kind) }))))}${members.slice(0, MAX_LANES).map((name) => lane(name, name, bars(downtimes(name))))}<span></span><div class="axis">${ticks}</div></div>
<p class="note">Drag on the timeline to select a range. Ticks are the listed events, orange for warnings and errors. Grey is downtime, and a red line is a violation.</p>`;
}
