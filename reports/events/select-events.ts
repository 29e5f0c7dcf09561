/** Chooses the events that fit into a page: those nearest to the violation, to the fault before it, and to the start. */

import type { TimedLog } from '../../domain/model/recorded/timed-logs.ts';
import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { formatInOneUnit, formatNumber } from '../../util/format.ts';
import { inertJson, sanitize } from '../html.ts';
import { EVENT_KINDS, type EventKind, type RunEvent } from './event.ts';
import type { HistoryEvents, LazyEvent } from './history-events.ts';
import type { LogEvents } from './log-events.ts';

/** The bytes in the page for all logs together, and for each other kind of event. */
export const BUDGETS = { failed: { logs: 4e6, kind: 4e5 }, passed: { logs: 5e5, kind: 4e4 } };

export interface Selection {
  readonly events: readonly RunEvent[];
  /** Such as `96 MB of n1.log`. */
  readonly omitted: readonly string[];
}

/** Takes items from the middle outwards, and two before it for each after it, until they fill `bytes`. */
function nearest<Item>(length: number, middle: number, bytes: number, itemAt: (index: number) => Item) {
  const taken = new Map<number, Item>();
  for (let [before, after, left] = [middle - 1, middle, bytes]; before >= 0 || after < length;) {
    const index = before >= 0 && (after >= length || taken.size % 3 !== 0) ? before-- : after++;
    const item = itemAt(index);
    left -= Buffer.byteLength(inertJson(item));
    if (left < 0) break;
    taken.set(index, item);
  }
  return taken;
}

const formatBytes = (bytes: number): string => formatInOneUnit('bytes', [bytes]).join('');
const gap = (at: Omit<RunEvent, 'text'>, what: string): RunEvent => ({
  ms: at.ms,
  kind: at.kind,
  member: at.kind === 'log' ? at.member : undefined,
  tone: 'gap',
  text: `${what} left out`,
});

function selectOfKind(kind: EventKind, all: readonly LazyEvent[], count: number, anchorsMs: number[], bytes: number) {
  const eventAt = (index: number): RunEvent => {
    const event = all[index] as LazyEvent;
    return { ...event, ms: Math.round(event.ms), text: sanitize(event.text()) };
  };
  const around = (ms: number, budget: number) =>
    nearest(
      all.length,
      countBefore(all.length, (index) => (all[index]?.ms ?? 0) < ms),
      budget,
      eventAt,
    );
  const fromStart = around(-Infinity, bytes);
  const taken =
    fromStart.size === all.length
      ? fromStart
      : new Map(anchorsMs.flatMap((ms) => [...around(ms, bytes / anchorsMs.length)]));
  const events = [...taken]
    .sort(([a], [b]) => a - b)
    .flatMap(([index, event]) =>
      index + 1 === all.length || taken.has(index + 1) ? event : [event, gap(event, EVENT_KINDS[kind])],
    );
  const omitted = count - taken.size;
  return { events, omitted: omitted === 0 ? [] : [`${formatNumber(omitted)} ${EVENT_KINDS[kind]}`] };
}

function selectOfLog(log: TimedLog, reader: LogEvents, anchorsMs: number[], bytes: number): Selection {
  const around = (ms: number, budget: number) => {
    const offset = log.offsetAt(ms);
    const lines = log.lines(Math.max(0, offset - Math.ceil(budget)), offset + Math.ceil(budget));
    const middle = countBefore(lines.length, (index) => (lines[index]?.start ?? 0) < offset);
    const taken = nearest(lines.length, middle, budget, (index) => reader.eventOf(log, lines[index] as Line));
    return [...taken].map(
      ([index, event]) => [lines[index]?.start ?? 0, { event, end: lines[index]?.end ?? 0 }] as const,
    );
  };
  const whole = log.bytes <= bytes ? around(-Infinity, bytes) : [];
  const isWhole = whole.some(([, { end }]) => end === log.bytes);
  const taken = new Map(isWhole ? whole : anchorsMs.flatMap((ms) => around(ms, bytes / anchorsMs.length)));
  const sorted = [...taken].sort(([a], [b]) => a - b);
  let omitted = log.bytes;
  const events = sorted.flatMap(([start, { event, end }], index) => {
    omitted -= end - start;
    const skipped = (sorted[index + 1]?.[0] ?? log.bytes) - end;
    return skipped > 0 ? [event, gap(event, `${formatBytes(skipped)} of this log`)] : event;
  });
  return { events, omitted: omitted > 0 ? [`${formatBytes(omitted)} of ${log.member}.log`] : [] };
}

type Line = ReturnType<TimedLog['lines']>[number];

/** Each log has an equal share of the budget, so that a member that floods its own hides no other. */
export function selectEvents(
  history: ReturnType<HistoryEvents['end']>,
  { logs, reader }: { readonly logs: readonly TimedLog[]; readonly reader: LogEvents },
  pointsMs: readonly number[],
  budget: (typeof BUDGETS)['failed'],
): Selection {
  const anchorsMs = [...new Set([-Infinity, ...pointsMs])];
  const parts: Selection[] = [...history].map(([kind, { events, count }]) =>
    selectOfKind(kind, events, count, anchorsMs, budget.kind),
  );
  let left = budget.logs;
  for (const [index, log] of logs.toSorted((a, b) => a.bytes - b.bytes).entries()) {
    const selected = selectOfLog(log, reader, anchorsMs, left / (logs.length - index));
    left -= Buffer.byteLength(inertJson(selected.events));
    parts.push(selected);
  }
  return {
    events: parts.flatMap(({ events }) => events).sort((a, b) => a.ms - b.ms),
    omitted: parts.flatMap(({ omitted }) => omitted),
  };
}
