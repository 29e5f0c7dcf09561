/**
 * Finds the longest outage in the streaks of paths, with its bounds. The definition is in
 * metrics/declarations/outages.ts.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { Outage } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { RESPONSE_TIMEOUT_NS, type Streak } from './streaks.ts';
import type { Intervals } from './timeline/intervals.ts';
import type { Stalls } from './timeline/stalls.ts';
import type { Timeline } from './timeline.ts';

/** A time in which a path was watched and had no success, in ns. */
export interface Gap {
  readonly from: number;
  readonly until: number;
  /** The streaks of failures in it. They may extend beyond it. */
  readonly failures: readonly Streak[];
  /** `success`: the path recovered. `end`: the observation ended. `down`: its member stopped running. */
  readonly endedBy: 'success' | 'end' | 'down';
  /** Set if this stands for the many gaps within a streak of successes. */
  readonly isServed?: true;
}

/** Returns when a member was up, and neither paused, leaving nor being killed, up to `end`. */
export function runningIntervals({ actualUptimes }: Timeline, member: string, end: number): Intervals {
  return (actualUptimes.get(member) ?? []).flatMap(({ from, until, leftAt = end, killedAt = end, pauses }) => {
    const last = Math.min(until, leftAt, killedAt, end);
    const starts = [from, ...pauses.map((pause) => pause.until)];
    const intervals = starts.map((start, i) => [start, Math.min(pauses[i]?.from ?? last, last)] as const);
    return intervals.filter(([start, stop]) => start < stop);
  });
}

/** Returns the gaps of a path within the intervals in which it was watched. Its successes must be in time order. */
export function gapsOf(streaks: readonly Streak[], watched: Intervals, end: number): Gap[] {
  const gaps: Gap[] = [];
  const add = (gap: Gap): void => {
    const first = countBefore(watched.length, (index) => (watched[index]?.[1] ?? 0) <= gap.from);
    for (let index = first; index < watched.length; index++) {
      const [start, stop] = watched[index] ?? [0, 0];
      if (start >= gap.until) break;
      const endedBy = stop >= gap.until ? gap.endedBy : stop >= end ? 'end' : 'down';
      gaps.push({ ...gap, from: Math.max(gap.from, start), until: Math.min(gap.until, stop), endedBy });
    }
  };
  let from = 0;
  let failures: Streak[] = [];
  for (const streak of streaks) {
    if (!streak.served) {
      failures.push(streak);
      continue;
    }
    add({ from, until: streak.from, failures, endedBy: 'success' });
    if (streak.gap > 0)
      add({ from: streak.from, until: streak.until, failures: [], endedBy: 'success', isServed: true });
    [from, failures] = [streak.until, []];
  }
  add({ from, until: end, failures, endedBy: 'end' });
  return gaps;
}

/** Whether stalls of the host can explain a streak of failures, except for the time that any request may wait. */
export function isExplained({ from, until }: Streak, stalls: Stalls): boolean {
  const ns = stalls.shorten(from, until);
  return ns <= RESPONSE_TIMEOUT_NS && (ns < until - from || stalls.explainEvent(from, until) !== undefined);
}

/**
 * Returns a function that joins the failures of a gap, since the path had no success between them. They stay apart if a
 * fault or a check ended between them and a fault began: the path may have recovered unasked.
 */
export function failureJoiner({ facts, timeline: { faults, stalls } }: CheckContext): (gap: Gap) => Gap {
  const anyBetween = (times: readonly number[]) => {
    const sorted = Float64Array.from(times).sort();
    return (from: number, until: number): boolean =>
      (sorted[countBefore(sorted.length, (index) => (sorted[index] ?? 0) <= from)] ?? Infinity) <= until;
  };
  const checkEnds = facts.steps.checks.flatMap(({ end }) => end?.time ?? []);
  const hasEnd = anyBetween([...faults.map(({ until }) => until), ...checkEnds]);
  const hasStart = anyBetween(faults.map(({ from }) => from));
  return (gap) => {
    const failures: Streak[] = [];
    let open: { from: number; until: number } | undefined;
    for (const failure of gap.failures) {
      const { from, until } = failure;
      if (until < gap.from || from >= gap.until || isExplained(failure, stalls)) failures.push(failure);
      else if (open === undefined || (hasEnd(open.until, from) && hasStart(open.until, from))) {
        const streak = { ...failure };
        failures.push(streak);
        open = streak;
      } else Object.assign(open, { from: Math.min(open.from, from), until: Math.max(open.until, until) });
    }
    return { ...gap, failures };
  };
}

class LongestOutage {
  #longest: { readonly ns: number; readonly until: number; readonly lasts: boolean } | undefined;
  #low = 0;
  #high = 0;

  /** Adds the part of a gap between `from` and `until`. */
  add(gap: Gap, from: number, until: number, stalls: Stalls): void {
    // Without a failure, a gap only shows how seldom the path got a request.
    if (gap.failures.length > 0) this.#high = Math.max(this.#high, until - from);
    for (const failure of gap.failures) {
      if (failure.until < from || failure.from >= until) continue;
      const [first, last] = [Math.max(from, failure.from), Math.min(until, failure.until)];
      const isOpen = gap.endedBy === 'end' && until === gap.until;
      const isClose = until - last <= RESPONSE_TIMEOUT_NS;
      if (isOpen) this.#high = Number.POSITIVE_INFINITY;
      if (isExplained(failure, stalls)) continue;
      this.#low = Math.max(this.#low, stalls.shorten(first, last));
      // The first failure is late by half an interval on average, and so is the next success.
      const end = isClose && gap.endedBy === 'success' ? until : last;
      if (end - first > (this.#longest?.ns ?? -1))
        this.#longest = { ns: end - first, until: end, lasts: isOpen && isClose };
    }
  }

  get outage(): Outage {
    const isBounded = Number.isFinite(this.#high);
    const boundsMs = [this.#low / NS_PER_MS, isBounded ? this.#high / NS_PER_MS : null] as const;
    if (this.#longest === undefined) return { outageMs: 0, boundsMs };
    const { ns, until, lasts } = this.#longest;
    return {
      outageMs: (isBounded ? ns : this.#low) / NS_PER_MS,
      boundsMs,
      untilMs: until / NS_PER_MS,
      ...(lasts ? { lasts } : {}),
    };
  }
}

/**
 * Says which fault a path's trouble counts for at a time. The result changes only at `boundaries`, which are sorted.
 */
export interface Attribution<Cause> {
  readonly boundaries: readonly number[];
  causeOf(time: number, member: string): Cause | undefined;
}

/** The longest outage of one type of request: overall, and in the time that counts for each fault. */
export class OutageTally<Cause> {
  readonly #attribution: Attribution<Cause>;
  readonly #stalls: Stalls;
  readonly #overall = new LongestOutage();
  readonly #byCause = new Map<Cause, LongestOutage>();

  constructor(attribution: Attribution<Cause>, stalls: Stalls) {
    this.#attribution = attribution;
    this.#stalls = stalls;
  }

  /** `member` is empty for the path of a key through all members. */
  add(gap: Gap, member: string): void {
    this.#overall.add(gap, gap.from, gap.until, this.#stalls);
    const { boundaries, causeOf } = this.#attribution;
    let from = gap.from;
    let cause = causeOf(from, member);
    const addPart = (until: number): void => {
      if (cause !== undefined)
        this.#byCause.getOrInsertComputed(cause, () => new LongestOutage()).add(gap, from, until, this.#stalls);
    };
    const first = countBefore(boundaries.length, (index) => (boundaries[index] ?? 0) <= from);
    for (let index = first; (boundaries[index] ?? gap.until) < gap.until; index++) {
      const time = boundaries[index] ?? 0;
      const next = causeOf(time, member);
      if (next === cause) continue;
      addPart(time);
      [from, cause] = [time, next];
    }
    addPart(gap.until);
  }

  get causes(): Iterable<Cause> {
    return this.#byCause.keys();
  }

  /** Without `cause`, for the whole run. Undefined if no path was watched in the time of that cause. */
  outage(cause?: Cause): Outage | undefined {
    return (cause === undefined ? this.#overall : this.#byCause.get(cause))?.outage;
  }
}
