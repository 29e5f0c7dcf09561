/**
 * When some running member's membership view was wrong. A view is right if it lists each other running member as alive
 * in its current life, and no member that is permanently gone as alive or suspect. Times are in ns.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import type { Plan } from '../model/plan.ts';
import { type Intervals, mergeIntervals } from './timeline/intervals.ts';
import { endOf, type UptimeInterval } from './timeline/uptimes.ts';
import type { Timeline } from './timeline.ts';
import type { ViewEntry, ViewHistory } from './views.ts';

/** Intervals are merged once there are this many new ones, so that none is kept for each pair of members. */
const MERGE_EVERY = 1024;

interface Subject {
  readonly uptimes: readonly UptimeInterval[];
  readonly startedAt: number;
  /** When it went down or began to leave for good; Infinity if it runs at the end. */
  readonly goneAt: number;
}

export interface WrongViewOptions {
  /** Takes the members as they were at this time: one that is down or paused then counts as gone. */
  readonly asOf?: number;
  /** A view may lack a member that it has never listed. */
  readonly ignoresMissing?: boolean;
  /** After a refutation, a view is wrong until it has the new incarnation, since it would still accept the suspicion. */
  readonly awaitsRefutations?: boolean;
}

const downAt = (uptime: UptimeInterval): number => Math.min(endOf(uptime), uptime.leftAt ?? Infinity);

/**
 * Returns the intervals after `since` in which a view was wrong. They include the startup of members, and the downtime
 * of those that restart: a cluster that still waits for a member has not converged. `ignored` members, such as
 * Byzantine ones, count neither as observers nor as subjects.
 */
export function wrongViewIntervals(
  views: ViewHistory,
  timeline: Timeline,
  members: Plan['members'],
  ignored: ReadonlySet<string>,
  since: number,
  { asOf = Infinity, ignoresMissing = false, awaitsRefutations = false }: WrongViewOptions = {},
): Intervals {
  const wrong = new IntervalUnion(since);
  const subjects = subjectsOf(timeline, ignored, asOf);
  for (const { uptimes } of subjects.values())
    for (const [index, uptime] of uptimes.entries()) wrong.add(downAt(uptime), uptimes[index + 1]?.from ?? 0);
  for (const { name, startAtMs } of members) wrong.add(startAtMs * 1e6, subjects.get(name)?.startedAt ?? 0);
  for (const view of bootViews(views, subjects, since))
    addWrongEntries(wrong, views, subjects, view, { since, asOf, ignoresMissing });
  if (awaitsRefutations) addStaleIncarnations(wrong, views, subjects, since, asOf);
  return wrong.end();
}

/** One view was wrong about one member throughout. */
export interface WrongEntry {
  readonly observer: string;
  readonly subject: string;
  readonly from: number;
  readonly until: number;
}

/** Returns the entries that were wrong for longer than `minNs` without a break. */
export function wrongEntries(
  views: ViewHistory,
  timeline: Timeline,
  ignored: ReadonlySet<string>,
  minNs: number,
): WrongEntry[] {
  const subjects = subjectsOf(timeline, ignored, Infinity);
  const found: WrongEntry[] = [];
  const whole = { since: 0, asOf: Infinity, ignoresMissing: false };
  for (const view of bootViews(views, subjects, 0)) {
    for (const subject of view.names) {
      const wrong = new IntervalUnion(0);
      addWrongEntries(wrong, views, subjects, { ...view, names: [subject] }, whole);
      for (const [from, until] of wrong.end())
        if (until - from > minNs) found.push({ observer: view.observer, subject, from, until });
    }
  }
  return found;
}

function subjectsOf(timeline: Timeline, ignored: ReadonlySet<string>, asOf: number): Map<string, Subject> {
  const subjects = new Map<string, Subject>();
  for (const [name, all] of timeline.uptimes) {
    const uptimes = all.filter(({ from }) => from <= asOf);
    const [first, last] = [uptimes[0], uptimes.at(-1)];
    if (ignored.has(name) || first === undefined || last === undefined) continue;
    const pausedAt = last.pauses.find(({ from, until }) => from <= asOf && asOf < until)?.from ?? Infinity;
    subjects.set(name, { uptimes, startedAt: first.from, goneAt: Math.min(downAt(last), pausedAt) });
  }
  return subjects;
}

function* bootViews(views: ViewHistory, subjects: ReadonlyMap<string, Subject>, since: number): Generator<BootView> {
  // In a pre-formed cluster, a view without status lines is right about every member that never went down.
  const interrupted = [...subjects].filter(([, { uptimes, goneAt }]) => uptimes.length > 1 || goneAt < Infinity);
  const interruptedNames = interrupted.map(([name]) => name);
  for (const [observer, { uptimes, goneAt }] of subjects) {
    for (const [index, uptime] of uptimes.entries()) {
      if (downAt(uptime) <= since) continue;
      const isPreformed = views.isPreformed && uptime.life === 1;
      const names = isPreformed ? new Set([...views.subjectsOf(observer), ...interruptedNames]) : subjects.keys();
      yield { observer, index, from: uptime.from, until: Math.min(downAt(uptime), goneAt), names };
    }
  }
}

function addStaleIncarnations(
  wrong: IntervalUnion,
  views: ViewHistory,
  subjects: ReadonlyMap<string, Subject>,
  since: number,
  asOf: number,
): void {
  const refutedAt = new Map<string, number>();
  const raised: (readonly [key: string, time: number])[] = [];
  for (const { observer, subject, entries } of views.logs) {
    if (observer === subject || !subjects.has(observer) || !subjects.has(subject)) continue;
    const first = countBefore(entries.length, (each) => (entries[each]?.time ?? 0) <= since);
    for (let at = Math.max(1, first); (entries[at]?.time ?? Infinity) <= Math.min(asOf, Number.MAX_VALUE); at++) {
      const [before, { time, status, life, incarnation }] = [entries[at - 1] as ViewEntry, entries[at] as ViewEntry];
      if (status !== 'alive' || life !== before.life || incarnation <= before.incarnation) continue;
      const key = `${subject} ${life} ${incarnation}`;
      if (before.status === 'alive') raised.push([key, time]);
      else refutedAt.set(key, Math.min(time, refutedAt.get(key) ?? time));
    }
  }
  for (const [key, time] of raised) wrong.add(refutedAt.get(key) ?? time, time);
}

/** An observer's view during one of its uptime intervals, and the members about which it may be wrong. */
interface BootView {
  readonly observer: string;
  readonly index: number;
  readonly from: number;
  readonly until: number;
  readonly names: Iterable<string>;
}

function addWrongEntries(
  wrong: IntervalUnion,
  views: ViewHistory,
  subjects: ReadonlyMap<string, Subject>,
  { observer, index, from: upAt, until, names }: BootView,
  { since, asOf, ignoresMissing }: { readonly since: number; readonly asOf: number; readonly ignoresMissing: boolean },
): void {
  for (const name of names) {
    const subject = subjects.get(name);
    if (subject === undefined || name === observer || !views.lists(observer, name)) continue;
    const log = views.of(observer, name, index);
    const entries = log?.entries ?? [];
    // Only the last run of wrong entries before `since` can reach beyond it.
    let at = countBefore(entries.length, (each) => (entries[each]?.time ?? 0) <= since) - 1;
    while (at >= 0 && entries[at]?.status !== 'alive') at--;
    do {
      const [entry, next] = [entries[at] ?? log?.recalled, entries[at + 1]];
      const end = next === undefined || next.time > asOf ? until : Math.min(next.time, until);
      if (entry !== undefined || !ignoresMissing)
        addWrongPart(wrong, entry, subject, views.reportsLives, entries[at]?.time ?? upAt, end);
    } while (++at < entries.length && (entries[at]?.time ?? 0) <= asOf);
  }
}

/** Adds the part of [from, until) in which a view's entry, or the lack of one, is wrong about its subject. */
function addWrongPart(
  wrong: IntervalUnion,
  entry: ViewEntry | undefined,
  { uptimes, startedAt, goneAt }: Subject,
  reportsLives: boolean,
  from: number,
  until: number,
): void {
  if (entry?.status === 'suspect') wrong.add(from, until);
  else if (entry?.status === 'alive') {
    const nextLife = reportsLives ? uptimes.find(({ life }) => life > entry.life) : undefined;
    wrong.add(Math.max(from, nextLife?.from ?? goneAt), until);
  } else wrong.add(Math.max(from, startedAt), Math.min(until, goneAt));
}

class IntervalUnion {
  readonly #since: number;
  #intervals: (readonly [from: number, until: number])[] = [];
  #merged = 0;

  constructor(since: number) {
    this.#since = since;
  }

  add(from: number, until: number): void {
    if (until <= from || until <= this.#since) return;
    if (this.#isCovered(from, until)) return;
    if (this.#intervals.push([from, until]) < 2 * this.#merged + MERGE_EVERY) return;
    this.#intervals = [...this.end()];
    this.#merged = this.#intervals.length;
  }

  /** Whether a merged interval contains this one. In a large cluster, most views are wrong at the same times. */
  #isCovered(from: number, until: number): boolean {
    const startsBefore = countBefore(this.#merged, (index) => (this.#intervals[index]?.[0] ?? 0) <= from);
    return startsBefore > 0 && until <= (this.#intervals[startsBefore - 1]?.[1] ?? 0);
  }

  end(): Intervals {
    return mergeIntervals(this.#intervals);
  }
}
