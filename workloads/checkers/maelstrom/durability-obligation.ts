/**
 * Decides which acknowledged values a program without persistence must still have at the end. A value may be lost only
 * if every node that had it was killed or permanently isolated. It must survive if one of those nodes ran to the end,
 * or had time to replicate it to one that did: the program's convergence bound, without severe faults and with all
 * nodes up.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { type UptimeInterval, uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { BoundClock, wideningOf } from '../common/bound-clock.ts';
import { downtimes } from '../common/fault-free-intervals.ts';
import { observedImpairments } from '../common/mild-faults.ts';

/** Records that a member had a value at `time` (ns). */
export interface ValueHolder {
  readonly member: string;
  readonly time: number;
}

const lastsToEnd = ({ until, endedBy }: UptimeInterval): boolean => endedBy === 'end' || until === Infinity;

export class DurabilityObligation {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #byzantine: ReadonlySet<string>;
  /** For each value, which members were seen to have it, and when. */
  readonly #holders = new Map<number, ValueHolder[]>();
  #clock: BoundClock | undefined;

  constructor(context: CheckContext, channel: CheckedChannel) {
    this.#context = context;
    this.#channel = channel;
    this.#byzantine = byzantineOn(context.plan.faults, channel.name);
  }

  /** Records that a member was seen to have the value. */
  recordHolder(value: number, holder: ValueHolder): void {
    this.#holders.getOrInsertComputed(value, () => []).push(holder);
  }

  /** Returns whether the value must be present at the end. `writer` is the member that acknowledged it. */
  mustSurvive(writer: ValueHolder, value?: number): boolean {
    const observed = value === undefined ? [] : (this.#holders.get(value) ?? []);
    const holders = [writer, ...observed].filter(({ member }) => !this.#byzantine.has(member));
    holders.sort((a, b) => a.time - b.time);
    const { timeline } = this.#context;
    const visited = new Set<UptimeInterval>();
    for (const { member, time } of holders) {
      const uptime = uptimeAt(timeline, member, time);
      if (uptime === undefined || visited.has(uptime)) continue;
      if (lastsToEnd(uptime)) return true;
      visited.add(uptime);
      const { convergenceMs } = this.#channel.bounds;
      if (convergenceMs === undefined) continue;
      const { start: from, deadline: until } = this.#replicationClock().windowFrom(time, convergenceMs);
      if (until > uptime.until) continue;
      for (const other of timeline.uptimes.keys()) {
        if (uptimeAt(timeline, other, from) === uptimeAt(timeline, other, until))
          holders.push({ member: other, time: until });
      }
    }
    return false;
  }

  /** A member that is down could block replication too. */
  #replicationClock(): BoundClock {
    const { timeline, conditions } = this.#context;
    this.#clock ??= new BoundClock(
      observedImpairments(this.#context, undefined, conditions.schedulingMs),
      wideningOf(conditions, this.#channel, 'lost-writes', 'convergenceMs'),
      downtimes(timeline, new Set(timeline.uptimes.keys())),
    );
    return this.#clock;
  }
}
