/**
 * The fold that compares each member's view of each other with the truth, at every instant. Properties and metrics of
 * membership are read from its result. Times are in ns.
 */

import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import type { UptimeInterval } from '../timeline/uptimes.ts';
import type { Timeline } from '../timeline.ts';
import type { ViewEntry, ViewHistory, ViewLog } from '../views.ts';
import { downAt } from './durations.ts';
import type { Separations } from './separations.ts';
import { isRight, type MemberState, partitionsOf, type Truth, truthsOf } from './truth.ts';

/** A view was wrong about a member throughout [from, until). */
export interface WrongView {
  readonly from: number;
  /** Infinity if it was wrong at the end of the history. */
  readonly until: number;
  /** What the view said at `from`. Undefined if it had never listed the member. */
  readonly entry: ViewEntry | undefined;
  /** The entry that corrected it. Undefined if it lasted as long as its period. */
  readonly end: ViewEntry | undefined;
}

/** A period in which one process of an observer should have said the same about a subject. */
export interface ViewPeriod {
  readonly observer: string;
  readonly subject: string;
  /** The observer's process, and its entries about the subject. */
  readonly uptime: UptimeInterval;
  readonly log: ViewLog | undefined;
  readonly truth: Truth;
  readonly from: number;
  readonly until: number;
  /** In order. One that begins with the period is a reaction to a change; any other is a mistake or a relapse. */
  readonly wrong: readonly WrongView[];
}

export interface ViewSource {
  readonly views: ViewHistory;
  readonly timeline: Timeline;
  /** Neither observers nor subjects. Their crashes must be detected all the same, so they can be `down`. */
  readonly byzantine: ReadonlySet<string>;
  /**
   * While two running members are separated but one can still hear of the other, nothing is expected of their views.
   * Without separations, every running member counts as reachable.
   */
  readonly separations?: Separations | undefined;
}

/** Leaves out what ended by `since` or began after `asOf`, and what changed after `asOf`. */
export interface TimeRange {
  readonly since: number;
  readonly asOf: number;
}

const WHOLE_RUN: TimeRange = { since: -Infinity, asOf: Infinity };

/**
 * Yields the periods of one subject at a time, so that a large cluster never stores them all. Most views are right about
 * a reachable member, so such a period is left out unless its view was wrong.
 */
export function* viewPeriods(
  source: ViewSource,
  states: readonly MemberState[],
  range = WHOLE_RUN,
): Generator<readonly ViewPeriod[]> {
  const { views, timeline, byzantine, separations } = source;
  const members = [...timeline.uptimes.keys()];
  const partitions = separations && states.includes('cut-off') ? partitionsOf(separations, members) : [];
  const crashes = Map.groupBy(states.includes('down') ? views.crashesAndRestarts() : [], ({ member }) => member);
  const observersOf = states.includes('reachable') ? observersThatMayErr(source, members) : () => members;
  for (const [subject, uptimes] of timeline.uptimes) {
    const truths = truthsOf(uptimes, partitions, crashes.get(subject) ?? []).filter(
      ({ state, from, until }) =>
        states.includes(state) &&
        from <= range.asOf &&
        until > range.since &&
        (state === 'down' || !byzantine.has(subject)),
    );
    if (truths.length === 0) continue;
    const periods: ViewPeriod[] = [];
    const concerned = truths.map(({ state, uptime, partition }) =>
      state === 'reachable' && uptime.life === 1
        ? observersOf(subject)
        : (partition?.sideOf(subject).unreached ?? members),
    );
    for (const observer of concerned.includes(members) ? members : new Set([...new Set(concerned)].flat())) {
      if (observer === subject || byzantine.has(observer) || !views.lists(observer, subject)) continue;
      for (const truth of truths)
        if (truth.partition?.sideOf(subject).reaches.has(observer) !== true)
          addPeriods(periods, source, observer, subject, truth, range);
    }
    yield periods;
  }
}

/** In a pre-formed cluster, a first life is right about an undisturbed member unless it reported a status of it. */
function observersThatMayErr({ views, timeline }: ViewSource, members: readonly string[]) {
  if (!views.isPreformed) return () => members;
  const reborn = members.filter((name) => timeline.uptimes.get(name)?.at(-1)?.life !== 1);
  const logs = Map.groupBy(views.logs, ({ subject }) => subject);
  return (subject: string): string[] => [...reborn, ...(logs.get(subject) ?? []).map(({ observer }) => observer)];
}

function addPeriods(
  periods: ViewPeriod[],
  { views, timeline, separations }: ViewSource,
  observer: string,
  subject: string,
  truth: Truth,
  range: TimeRange,
): void {
  const uptimes = timeline.uptimes.get(observer) ?? [];
  const earliest = Math.max(truth.from, range.since);
  const first = Math.max(0, countBefore(uptimes.length, (boot) => (uptimes[boot]?.from ?? 0) <= earliest) - 1);
  for (let boot = first; boot < uptimes.length; boot++) {
    const uptime = uptimes[boot] as UptimeInterval;
    if (uptime.from >= truth.until || uptime.from > range.asOf) return;
    const from = Math.max(truth.from, uptime.from);
    const until = Math.min(truth.until, downAt(uptime));
    if (until <= from || until <= range.since) continue;
    const log = views.of(observer, subject, boot);
    const wrong = wrongWithin(log, truth, from, until, views.reportsLives, range);
    if (wrong.length === 0 && truth.state === 'reachable') continue;
    const period = { observer, subject, uptime, log, truth, from, until, wrong };
    if (truth.state !== 'reachable' || separations === undefined) periods.push(period);
    else addConnectedParts(periods, period, separations, views.reportsLives, range);
  }
}

function addConnectedParts(
  periods: ViewPeriod[],
  whole: ViewPeriod,
  separations: Separations,
  reportsLives: boolean,
  range: TimeRange,
): void {
  const apart = separations.between(whole.observer, whole.subject, whole.from, whole.until);
  if (apart.length === 0) return void periods.push(whole);
  let { from } = whole;
  for (const next of [...apart.sort((a, b) => a.from - b.from), { from: Infinity, until: Infinity }]) {
    const until = Math.min(next.from, whole.until);
    const wrong = from < until ? wrongWithin(whole.log, whole.truth, from, until, reportsLives, range) : NONE;
    if (wrong.length > 0) periods.push({ ...whole, from, until, wrong });
    from = Math.max(from, next.until);
  }
}

const NONE: readonly never[] = [];

function wrongWithin(
  log: ViewLog | undefined,
  truth: Truth,
  from: number,
  until: number,
  reportsLives: boolean,
  { since, asOf }: TimeRange,
): readonly WrongView[] {
  const entries = log?.entries ?? NONE;
  const start = Math.max(from, since);
  let at = countBefore(entries.length, (each) => (entries[each]?.time ?? 0) <= start) - 1;
  // An interval that is open at `since` may have begun earlier.
  while ((entries[at]?.time ?? from) > from && !isRight(truth, entries[at], reportsLives)) at--;
  let found: WrongView[] | undefined;
  let [wrongFrom, first]: [number | undefined, ViewEntry | undefined] = [undefined, undefined];
  for (let time = from; time <= until && time <= asOf && at < entries.length; time = entries[++at]?.time ?? Infinity) {
    const entry = at < 0 ? log?.recalled : entries[at];
    if (!isRight(truth, entry, reportsLives)) {
      if (wrongFrom === undefined && time < until) [wrongFrom, first] = [time, entry];
    } else if (wrongFrom !== undefined) {
      if (time > since) {
        found ??= [];
        found.push({ from: wrongFrom, until: time, entry: first, end: entry });
      }
      wrongFrom = undefined;
    }
  }
  // A view may have seen the member return before the history did.
  if (wrongFrom === undefined || (wrongFrom > from && wrongFrom >= (truth.mayEndAt ?? Infinity))) return found ?? NONE;
  return [...(found ?? NONE), { from: wrongFrom, until, entry: first, end: undefined }];
}

/** Returns what a view said during a wrong interval, in order. */
export function entriesOf({ log }: ViewPeriod, { from, until, entry, end }: WrongView): ViewEntry[] {
  const entries = log?.entries ?? NONE;
  const before = countBefore(entries.length, (at) => (entries[at]?.time ?? 0) < from);
  const found = entry === undefined ? [] : [entry];
  for (let at = Math.max(before, entry ? entries.indexOf(entry, before) + 1 : 0); at < entries.length; at++) {
    const next = entries[at] as ViewEntry;
    if (next === end || next.time > until || (end === undefined && next.time === until)) break;
    found.push(next);
  }
  return found;
}

/** Returns a lookup of the fault that a wrong view follows: the last to begin or end before it. */
export function faultFinder(timeline: Timeline): (period: ViewPeriod, wrong: WrongView) => FaultWindow | undefined {
  const changes = timeline.faults
    .flatMap((fault) => [fault.from, fault.until].map((time) => ({ time, fault })))
    .sort((a, b) => a.time - b.time);
  return ({ truth }, wrong) => {
    const time = truth.state === 'reachable' ? wrong.from : truth.from;
    const last = changes[countBefore(changes.length, (at) => (changes[at]?.time ?? 0) <= time) - 1];
    return truth.partition?.window ?? last?.fault;
  };
}
