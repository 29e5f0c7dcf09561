/**
 * The members that have to get a write or broadcast of one protocol: the correct members that the plan has started by
 * its planned time. One that is down, has left or is permanently isolated at the end of the run is excused from what
 * it did not get. What was sent to a member that was down and restarts is counted apart (`wasDown`).
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { nonServingOf } from '../model/plans/groups.ts';
import { downAt } from './membership/durations.ts';
import { type UptimeInterval, upAtEnd } from './timeline/uptimes.ts';
import type { Timeline } from './timeline.ts';

/** A message counts as in flight for this many mean waits. One slow message would stretch a multiple of the longest. */
const IN_FLIGHT_FACTOR = 3;
/** Polls can be this far apart, so a member can crash with a message that it has not reported. */
const MIN_IN_FLIGHT_NS = 500 * NS_PER_MS;

/** Members are indexes into the plan's members. Times are in ns. */
export class Receivers {
  readonly #timeline: Timeline;
  readonly #names: readonly string[];
  readonly #uptimes: readonly (readonly UptimeInterval[])[];
  /** When the plan starts each member; Infinity for one that is faulty, or serves no clients. */
  readonly #startsAt: Float64Array;
  readonly #sortedStarts: Float64Array;

  constructor(plan: PlanWithoutOps, timeline: Timeline, faulty: ReadonlySet<string>) {
    const [{ members }, idle] = [plan, nonServingOf(plan)];
    this.#timeline = timeline;
    this.#names = members.map(({ name }) => name);
    this.#uptimes = members.map(({ name }) => timeline.actualUptimes.get(name) ?? []);
    this.#startsAt = Float64Array.from(members, ({ name, startAtMs }) =>
      faulty.has(name) || idle.has(name) ? Number.POSITIVE_INFINITY : startAtMs * NS_PER_MS,
    );
    this.#sortedStarts = this.#startsAt.toSorted();
  }

  get size(): number {
    return this.#names.length;
  }

  isCorrect(member: number): boolean {
    return this.includes(member, Number.MAX_VALUE);
  }

  /** Whether the member has to get what was planned for this time, unless it is excused at the end. */
  includes(member: number, plannedAt: number): boolean {
    return (this.#startsAt[member] ?? Number.POSITIVE_INFINITY) <= plannedAt;
  }

  /** Counts the members for which `includes` is true. */
  countAt(plannedAt: number): number {
    return countBefore(this.size, (index) => (this.#sortedStarts[index] ?? 0) <= plannedAt);
  }

  /** Returns the members that are not excused, if the history ends here. */
  remaining(): number[] {
    const up = upAtEnd(this.#timeline);
    return this.#names.flatMap((name, member) => (up.has(name) ? [member] : []));
  }

  /** Whether the member started a process after `from`, and by `until`. */
  startedBetween(member: number, from: number, until: number): boolean {
    const uptimes = this.#uptimes[member] ?? [];
    return (uptimes.at(-1)?.from ?? 0) > from && uptimes.some((uptime) => uptime.from > from && uptime.from <= until);
  }

  /**
   * Whether the member was down when something was sent, or went down while that was in flight. `arrivedAt` is Infinity
   * if it never arrived. `meanWait` is that of the arrivals at members that stayed up.
   */
  wasDown(member: number, sentAt: number, arrivedAt: number, meanWait: number): boolean {
    if (!this.startedBetween(member, sentAt, arrivedAt)) return false;
    const uptime = this.#uptimes[member]?.findLast(({ from }) => from <= sentAt);
    return uptime === undefined || downAt(uptime) - sentAt <= Math.max(MIN_IN_FLIGHT_NS, IN_FLIGHT_FACTOR * meanWait);
  }

  /** Returns for how long each of the members that never got something was watched, ascending, unless it was down. */
  missedBy(lacking: readonly number[], sentAt: number, meanWait: number): number[] {
    return lacking
      .filter((member) => !this.wasDown(member, sentAt, Number.POSITIVE_INFINITY, meanWait))
      .map((member) => this.watched(member, sentAt))
      .sort((a, b) => a - b);
  }

  /**
   * Returns the time from `from` until the member got something at `until`. Time in which it was down does not count,
   * because the plan decides that, and not the protocol.
   */
  waited(member: number, from: number, until: number): number {
    const uptimes = this.#uptimes[member] ?? [];
    let down = 0;
    for (let boot = uptimes.length - 1; boot >= 0; boot--) {
      const upAt = uptimes[boot]?.from ?? 0;
      if (upAt <= from) break;
      down += Math.max(0, Math.min(upAt, until) - Math.max(from, uptimes[boot - 1]?.until ?? from));
    }
    return Math.max(0, until - from - down);
  }

  /** Like `waited`, until the member was stopped at the end of the run. */
  watched(member: number, from: number): number {
    const stoppedAt = this.#uptimes[member]?.at(-1)?.until ?? from;
    return this.waited(member, from, Math.min(stoppedAt, this.#timeline.finalBroadcastsAt ?? this.#timeline.lastTime));
  }
}
