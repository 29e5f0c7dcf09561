/** When the members' views were right and stayed right, from their statuses and from comparisons. Times are in ns. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Plan } from '../../model/plan.ts';
import type { Intervals } from '../timeline/intervals.ts';
import type { Timeline } from '../timeline.ts';
import { wrongViewIntervals } from '../view-errors.ts';
import type { ViewHistory } from '../views.ts';
import type { Comparisons } from './comparisons.ts';
import { type Between, confine, isTimed, type PartTime, SETTLE_NS, type Window } from './parts.ts';

export interface ViewSource {
  readonly views: ViewHistory;
  readonly timeline: Timeline;
  readonly members: Plan['members'];
  readonly byzantine: ReadonlySet<string>;
  readonly comparisons: Comparisons;
  /** `full`: every view must list every member. `protocol`: so must its state, but it may not report every entry. */
  readonly listing: 'full' | 'protocol' | 'partial';
}

export class ViewTimes {
  readonly #source: ViewSource;
  /** Finding the intervals takes a pass over all pairs of members. Those of the whole run serve many windows. */
  readonly #cache = new Map<string, { readonly since: number; readonly asOf: number; readonly wrong: Intervals }>();

  constructor(source: ViewSource) {
    this.#source = source;
  }

  /** Call when a status or a member has changed. */
  invalidate(): void {
    if (this.#cache.size > 0) this.#cache.clear();
  }

  get hasStatuses(): boolean {
    const { logs, isPreformed } = this.#source.views;
    return isPreformed || logs.length > 0;
  }

  /**
   * Returns when the views were right for the last time before the next fault, even if a check had passed by then.
   * Undefined if neither statuses nor comparisons show the views.
   */
  timeOf(window: Window): PartTime {
    const { check, end, nextFaultAt, watchedUntil = end } = window;
    const within = (own: Window): PartTime => confine(this.#timeWithin(own), own);
    if (check !== 'passed') return within(window);
    const time = within({ ...window, end: Math.max(end, Math.min(nextFaultAt, watchedUntil)) });
    if (!isTimed(time) || time[1] < Infinity || nextFaultAt >= watchedUntil) return time;
    // The next fault began while they were wrong, and may have prolonged that.
    const later = within({ ...window, end: watchedUntil, check: undefined });
    return isTimed(later) ? [time[0], Math.max(time[0], later[1])] : time;
  }

  /** Until then, views that go wrong again count against the recovery. */
  #relapsesUntil({ start, disturbedAt, nextFaultAt }: Window): number {
    // The plan has the start of an added member in whole ms.
    const faultAt = Math.floor(nextFaultAt / NS_PER_MS) * NS_PER_MS;
    return Math.min(faultAt, this.#source.timeline.finalAt ?? Infinity, Math.max(disturbedAt, start + SETTLE_NS));
  }

  #timeWithin(window: Window): PartTime {
    const wrong = this.hasStatuses ? this.#wrongWithin(window) : [];
    const at = this.#byStatuses(wrong, window);
    const polled = this.#byComparisons(wrong, window);
    if (!this.hasStatuses) return polled;
    return polled !== undefined && polled[0] > at ? polled : [at, at];
  }

  #wrongWithin(window: Window): Intervals {
    const { listing, comparisons } = this.#source;
    const wrong = this.#wrong(window, listing === 'partial');
    // Equal views list all members, whatever the protocol has reported.
    const isEqual = listing === 'protocol' && comparisons.lastWithin(window)?.differs.length === 0;
    const staysWrong = isEqual && wrong.some(([from, until]) => from < window.end && until > window.end);
    return staysWrong ? this.#wrong(window, true) : wrong;
  }

  #wrong({ start, end, check }: Window, ignoresMissing: boolean): Intervals {
    const { views, timeline, members, byzantine } = this.#source;
    // A check expects only the members that run at its end.
    const asOf = check === undefined ? Infinity : check === 'running' ? Number.MAX_VALUE : end;
    const key = `${ignoresMissing} ${check === undefined}`;
    const known = this.#cache.get(key);
    if (known?.asOf === asOf && known.since <= start) return known.wrong;
    const wrong = wrongViewIntervals(views, timeline, members, byzantine, start, {
      asOf,
      ignoresMissing,
      awaitsRefutations: true,
    });
    this.#cache.set(key, { since: start, asOf, wrong });
    return wrong;
  }

  #byStatuses(wrong: Intervals, window: Window): number {
    const { start, end, stalls } = window;
    const horizon = this.#relapsesUntil(window);
    let at = start;
    for (let index = countBefore(wrong.length, (each) => (wrong[each]?.[1] ?? 0) <= start); ; index++) {
      const [from = Infinity, until = 0] = wrong[index] ?? [];
      if (from > start && (from >= horizon || from > end)) return at;
      if (from <= start || !stalls?.explainSuspicion(from)) at = until;
    }
  }

  /** Takes only the differences that no status explains. */
  #byComparisons(wrong: Intervals, window: Window): Between | undefined {
    const horizon = this.#relapsesUntil(window);
    let found: Between | undefined;
    for (const { since, time, differs } of this.#source.comparisons.within(window)) {
      const isRight = found !== undefined && found[1] < Infinity;
      if (since > horizon && (isRight || (this.hasStatuses && since > window.nextFaultAt))) break;
      const next = wrong[countBefore(wrong.length, (each) => (wrong[each]?.[1] ?? 0) < since)];
      if (differs.includes('views') && (next === undefined || next[0] > time))
        found = [since > window.nextFaultAt ? (found?.[0] ?? window.start) : since, Infinity];
      else if (!isRight) found = [found?.[0] ?? window.start, time];
    }
    return found;
  }
}
