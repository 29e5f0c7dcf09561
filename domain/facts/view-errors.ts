/** When any view differed from what it should say once all faults have healed. Times are in ns. */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { Plan } from '../model/plan.ts';
import { downAt } from './membership/durations.ts';
import { viewPeriods } from './membership/view-periods.ts';
import { type Intervals, mergeIntervals } from './timeline/intervals.ts';
import type { Timeline } from './timeline.ts';
import type { ViewEntry, ViewHistory } from './views.ts';

/** Intervals are merged once there are this many new ones, so that none is kept for each pair of members. */
const MERGE_EVERY = 1024;

export interface WrongViewOptions {
  /** Takes the members as they were at this time: one that is down or paused then counts as gone. */
  readonly asOf?: number;
  /** A view may lack a member that it has never listed. */
  readonly ignoresMissing?: boolean;
  /** After a refutation, a view is wrong until it has the new incarnation, since it would still accept the suspicion. */
  readonly awaitsRefutations?: boolean;
}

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
  const union = new IntervalUnion(since);
  const pausedAt = new Map<string, number>();
  for (const { name, startAtMs } of members.filter(({ name }) => !ignored.has(name))) {
    const uptimes = (timeline.uptimes.get(name) ?? []).filter(({ from }) => from <= asOf);
    for (const [boot, { from }] of uptimes.entries()) {
      const before = uptimes[boot - 1];
      union.add(before ? downAt(before) : startAtMs * NS_PER_MS, from);
    }
    const pause = uptimes.at(-1)?.pauses.find(({ from, until }) => from <= asOf && asOf < until);
    if (pause !== undefined) pausedAt.set(name, pause.from);
  }
  const states = ['reachable', 'down', ...(pausedAt.size > 0 ? ['paused' as const] : [])] as const;
  for (const periods of viewPeriods({ views, timeline, byzantine: ignored }, states, { since, asOf })) {
    for (const { observer, subject, log, truth, wrong } of periods) {
      if (ignored.has(subject) || (truth.state === 'paused' && truth.until <= asOf)) continue;
      const goneAt = truth.state === 'reachable' ? pausedAt.get(subject) : undefined;
      const limit = Math.min(pausedAt.get(observer) ?? Infinity, goneAt ?? Infinity);
      for (const { from, until, entry } of wrong) {
        const start = ignoresMissing && entry === undefined ? (log?.entries[0]?.time ?? Infinity) : from;
        union.add(start, Math.min(until, limit));
      }
    }
  }
  if (awaitsRefutations) addStaleIncarnations(union, views, ignored, since, asOf);
  return union.end();
}

function addStaleIncarnations(
  wrong: IntervalUnion,
  views: ViewHistory,
  ignored: ReadonlySet<string>,
  since: number,
  asOf: number,
): void {
  const refutedAt = new Map<string, number>();
  const raised: (readonly [key: string, time: number])[] = [];
  for (const { observer, subject, entries } of views.logs) {
    if (observer === subject || ignored.has(observer) || ignored.has(subject)) continue;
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
