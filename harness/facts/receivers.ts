/**
 * The members that have to get a write or broadcast of one protocol: the correct members that the plan has started by
 * its planned time. One that is down, has left or is permanently isolated at the end of the run is excused from what
 * it did not get. A member that restarts, with or without its state, still has to get what it never had.
 */
import { countBefore } from '../../impl/primitives/search-sorted.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { type UptimeInterval, upAtEnd } from './timeline/uptimes.ts';
import type { Timeline } from './timeline.ts';

const MS = 1e6;

/** Members are indexes into the plan's members. Times are in ns. */
export class Receivers {
  readonly #timeline: Timeline;
  readonly #names: readonly string[];
  readonly #uptimes: readonly (readonly UptimeInterval[])[];
  /** When the plan starts each member; Infinity for a faulty one. */
  readonly #startsAt: Float64Array;
  readonly #sortedStarts: Float64Array;

  constructor({ members }: PlanWithoutOps, timeline: Timeline, faulty: ReadonlySet<string>) {
    this.#timeline = timeline;
    this.#names = members.map(({ name }) => name);
    this.#uptimes = members.map(({ name }) => timeline.actualUptimes.get(name) ?? []);
    this.#startsAt = Float64Array.from(members, ({ name, startAtMs }) =>
      faulty.has(name) ? Number.POSITIVE_INFINITY : startAtMs * MS,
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
