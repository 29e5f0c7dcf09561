/**
 * For how long a view may list a member that is down or cut off. Other faults widen or restart the bound
 * (bound-clock.ts). Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Partition } from '../../../domain/facts/membership/truth.ts';
import { entriesOf, type ViewPeriod, type WrongView } from '../../../domain/facts/membership/view-periods.ts';
import { silenceWithin } from '../../../domain/facts/timeline/silences.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { whyTooFewRun } from '../../../domain/model/plans/groups.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { type BoundClock, type BoundWindow, clocksOf, type Widening, wideningOf } from '../common/bound-clock.ts';
import { type BoundBefore, boundBefore, boundUntilDeadline } from '../common/earlier-bounds.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { timingMarginMs } from '../common/fault-free-intervals.ts';
import { observedImpairments, withoutWallClocks } from '../common/mild-faults.ts';

export interface DetectionWindow extends BoundWindow {
  readonly boundMs: number;
}

/** A view listed the member after the deadline. */
export interface DetectionMiss extends DetectionWindow {
  readonly period: ViewPeriod;
  readonly wrong: WrongView;
  readonly stall: string | undefined;
}

export class DetectionRule {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #exemptions: Exemptions;
  readonly #widening: Widening;
  readonly #before: BoundBefore;
  /** When a fault ended or a member started, in order. Either can bring stale updates into the cluster. */
  readonly #causes: readonly number[];
  readonly #hasQuorum = new Map<ReadonlySet<string>, boolean>();
  readonly #clocks = new Map<string, (observer: string) => BoundClock>();

  constructor(context: CheckContext, channel: CheckedChannel, exemptions: Exemptions) {
    const { faults, uptimes } = context.timeline;
    this.#context = context;
    this.#channel = channel;
    this.#exemptions = exemptions;
    this.#widening = wideningOf(context.conditions, channel, 'detection', 'detectionMs');
    this.#before = boundBefore(context, [channel], 'detectionMs');
    const starts = [...uptimes.values()].flat().map(({ from }) => from);
    this.#causes = [...starts, ...faults.map(({ until }) => until)].sort((a, b) => a - b);
  }

  /** From when until when the observer ran and could have noticed that the member was gone. */
  watchedIn({ truth, uptime, from, until }: ViewPeriod): readonly [from: number, until: number] {
    const end = Math.min(uptime.until, this.#context.timeline.lastTime, until);
    if (truth.partition === undefined) return [Math.max(from, truth.crash?.at ?? from), end];
    const marginNs = timingMarginMs(this.#context) * NS_PER_MS;
    return [Math.max(from, truth.partition.window.appliedAt ?? from) + marginNs, end - marginNs];
  }

  windowOf(period: ViewPeriod, from = this.watchedIn(period)[0]): DetectionWindow {
    const clock = this.#clockOf(period);
    const before = (time: number): number => this.#boundOf(period, this.#before(time));
    const boundMs = boundUntilDeadline(before, (ms) => clock.windowFrom(from, ms).deadline);
    return { ...clock.windowFrom(from, boundMs), boundMs };
  }

  /**
   * A relapse within the bound after a cause must end within it too. The first one after that gets a bound of its own,
   * and those that follow share it.
   */
  missIn(period: ViewPeriod): DetectionMiss | undefined {
    const [from, end] = this.watchedIn(period);
    if (Math.min(end, period.wrong.at(-1)?.until ?? 0) - from < this.#boundOf(period, this.#before(0)) * NS_PER_MS)
      return undefined;
    const { timeline } = this.#context;
    const side = period.truth.partition?.sideOf(period.observer).members;
    if (side && !this.#hasQuorum.getOrInsertComputed(side, () => this.#isQuorum([...side]))) return undefined;
    let [since, hasRelapsed] = [from, false];
    for (const wrong of period.wrong) {
      const cause = this.#causes[countBefore(this.#causes.length, (at) => (this.#causes[at] ?? 0) <= wrong.from) - 1];
      if (cause !== undefined && cause > since) [since, hasRelapsed] = [cause, false];
      if (!hasRelapsed && wrong.from >= this.windowOf(period, since).deadline)
        [since, hasRelapsed] = [wrong.from, true];
      // A process may join and exit again before it has ever responded.
      const launch = silenceWithin(timeline, period.subject, wrong.from, wrong.until);
      if (launch?.wasUp === false && launch.until > since) [since, hasRelapsed] = [launch.until, false];
      const window = this.windowOf(period, since);
      const isOver = wrong.end !== undefined && wrong.until <= window.deadline;
      if (isOver || Math.max(window.deadline, wrong.from) > end || !this.#isRequired(period, wrong, window)) continue;
      const until = Math.min(wrong.until, end);
      const stall = this.#clockOf(period).explainMiss(timeline.delays, since, until, window.boundMs);
      return { ...window, period, wrong, stall };
    }
    return undefined;
  }

  /** A detector may find the members beyond a partition one at a time. An observer that starts later must first join. */
  #boundOf({ observer, truth, from }: ViewPeriod, detectionMs: number): number {
    const lost = truth.partition
      ? this.#context.plan.members.length - truth.partition.sideOf(observer).members.size
      : 1;
    const isLate = from > (truth.crash?.at ?? truth.from);
    return Math.max(lost * detectionMs, isLate ? (this.#channel.bounds.convergenceMs ?? 0) : 0);
  }

  /** Many services change their membership only with a quorum, and until then suspect the members that they miss. */
  #isRequired(period: ViewPeriod, wrong: WrongView, { start, deadline }: BoundWindow): boolean {
    const { partition } = period.truth;
    if (partition === undefined) return true;
    const { timeline } = this.#context;
    const side = [...partition.sideOf(period.observer).members];
    const running = side.filter((name) => timeline.ranThroughout(name, start, deadline));
    // A view that could not be read may have been right.
    if (!this.#isQuorum(running) || silenceWithin(timeline, period.observer, deadline, wrong.until)) return false;
    const said = entriesOf(period, wrong);
    return said.some(({ status }, at) => status === 'alive' && (said[at + 1]?.time ?? Infinity) > deadline);
  }

  #isQuorum(members: readonly string[]): boolean {
    return whyTooFewRun(this.#context.plan, [...this.#context.timeline.uptimes.keys()], members) === undefined;
  }

  #clockOf({ observer, subject, truth: { partition } }: ViewPeriod): BoundClock {
    const clockOf = this.#clocks.getOrInsertComputed(`${subject} ${partition?.window.id}`, () =>
      observerClocks(without(this.#context, partition), subject, this.#widening, this.#exemptions),
    );
    return clockOf(observer);
  }
}

/** A partition does not excuse missing it. */
const without = (context: CheckContext, partition: Partition | undefined): CheckContext => ({
  ...context,
  plan: { ...context.plan, faults: context.plan.faults.filter(({ id }) => id !== partition?.window.id) },
});

/**
 * Returns each observer's clock for a member. To the others, a paused minority is like a crashed one. Their bound
 * restarts only when it resumes, because it may then spread stale updates.
 */
function observerClocks(
  context: CheckContext,
  member: string,
  widening: Widening,
  exemptions: Exemptions,
): (observer: string) => BoundClock {
  const { n, away = [], stayDown = [] } = context.conditions;
  const all = withoutWallClocks(observedImpairments(context, member));
  const isMinorityAway = away.every(({ length }) => 2 * (length + stayDown.length) < n);
  const pauses = isMinorityAway ? all.filter(({ effect }) => effect.process === 'pause') : [];
  const paused = new Set(pauses.flatMap(({ effect }) => effect.targets));
  const ofPaused = clocksOf(all, widening, exemptions);
  if (pauses.length === 0) return (observer) => ofPaused(observer, member);
  const resumptions = all.map((one) =>
    one.effect.process === 'pause' ? { ...one, from: one.until - 2 * timingMarginMs(context) * NS_PER_MS - 1 } : one,
  );
  const ofOthers = clocksOf(resumptions, widening, exemptions);
  return (observer) => (paused.has(observer) ? ofPaused : ofOthers)(observer, member);
}
