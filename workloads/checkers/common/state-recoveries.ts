/**
 * Decides when a real system has recovered from the loss of a member's state. The member must list a majority as alive
 * again. After that, a write must succeed through it and through each member that kept its state. If some never accept
 * writes, any member's write counts once the recovery bound has passed without a severe fault. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { OK } from '../../../domain/facts/operations.ts';
import { uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { initialNames } from '../../../domain/model/plans/added-members.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { NO_EXEMPTIONS } from './exemptions.ts';
import { firstEndingAfter } from './fault-free-intervals.ts';
import { type RecoveryGroup, recoveryIntervals } from './recovery-intervals.ts';
import { recoveryWideningOf } from './recovery-widening.ts';

/** A successful write, or a streak of successful probes with at most `gap` between two. */
interface Success {
  readonly from: number;
  readonly until: number;
  readonly gap?: number;
}

export class StateRecoveries {
  readonly #context: CheckContext;
  readonly #channel: string;
  readonly #groups: readonly RecoveryGroup[];
  /** By member, in the order of their ends. */
  readonly #successes = new Map<string, Success[]>();

  constructor(context: CheckContext, channel: CheckedChannel, boundMs: number) {
    this.#context = context;
    this.#channel = channel.name;
    const widening = recoveryWideningOf(context, channel, boundMs);
    this.#groups = recoveryIntervals(context, () => boundMs, NO_EXEMPTIONS, widening).groups;
    const { operations, probes } = context.facts;
    for (let op = 0; op < operations.size; op++) {
      const f = operations.kinds[operations.kind.get(op)]?.f;
      if (operations.outcome.get(op) !== OK || (f !== 'write' && f !== 'add')) continue;
      this.#successes
        .getOrInsertComputed(operations.memberOf(op), () => [])
        .push({
          from: operations.invokedAt.get(op),
          until: operations.endedAt.get(op),
        });
    }
    for (const streak of probes)
      if (streak.served && streak.f === 'write')
        this.#successes.getOrInsertComputed(streak.member, () => []).push(streak);
    for (const own of this.#successes.values()) own.sort((a, b) => a.until - b.until);
  }

  /** Returns Infinity if no later life of the member recovered. */
  recoveredAt(member: string, lostAt: number): number {
    const uptimes = this.#context.timeline.uptimes.get(member) ?? [];
    const first = countBefore(uptimes.length, (index) => (uptimes[index]?.from ?? 0) <= lostAt);
    for (let index = first; index < uptimes.length; index++) {
      const { life = 0, until = 0 } = uptimes[index] ?? {};
      const joinedAt = life > (uptimes[first - 1]?.life ?? 1) ? this.#joinedAt(member, index) : Infinity;
      if (joinedAt === Infinity) continue;
      const time = Math.min(this.#allServedAt(member, lostAt, joinedAt), this.#anyServedAfterBound(joinedAt));
      if (time < until) return time;
    }
    return Infinity;
  }

  /** Whether the member had recovered by then from each loss of its state until then. */
  hasRecovered(member: string, time: number): boolean {
    const { timeline } = this.#context;
    const lives = new Set(timeline.uptimes.get(member)?.map(({ life }) => life));
    const lostAt = Math.max(
      ...[...lives].map((life) => timeline.lifeEndedAt(member, life) ?? Infinity).filter((at) => at < time),
    );
    return lostAt === -Infinity || this.recoveredAt(member, lostAt) <= time;
  }

  #joinedAt(member: string, uptimeIndex: number): number {
    const { plan, facts } = this.#context;
    const views = facts.views.get(this.#channel);
    const listedAt = plan.members
      .filter(({ name }) => name !== member)
      .flatMap(
        ({ name }) =>
          views?.of(member, name, uptimeIndex)?.entries.find(({ status }) => status === 'alive')?.time ?? [],
      );
    const peers = initialNames(plan).filter((name) => name === member || views?.lists(member, name) !== false);
    return listedAt.sort((a, b) => a - b)[(peers.length >> 1) - 1] ?? Infinity;
  }

  #allServedAt(member: string, lostAt: number, joinedAt: number): number {
    const { plan, timeline } = this.#context;
    return plan.members.reduce(
      (time, { name }) => {
        const uptime = uptimeAt(timeline, name, joinedAt);
        const hasKeptState = uptime !== undefined && uptime.life === uptimeAt(timeline, name, lostAt)?.life;
        return hasKeptState ? Math.max(time, Math.min(uptime.until, this.#servedAt(name, joinedAt))) : time;
      },
      this.#servedAt(member, joinedAt),
    );
  }

  #anyServedAfterBound(joinedAt: number): number {
    const expiries = this.#groups.map(
      ({ intervals, boundMs }) =>
        (intervals[firstEndingAfter(intervals, joinedAt)]?.[0] ?? Infinity) + boundMs * NS_PER_MS,
    );
    const dueAt = Math.max(joinedAt, Math.min(...expiries));
    if (dueAt === Infinity) return Infinity;
    return Math.min(...[...this.#successes.keys()].map((member) => this.#servedAt(member, dueAt)));
  }

  /** Returns by when a write through the member had succeeded that began after `since`. */
  #servedAt(member: string, since: number): number {
    const own = this.#successes.get(member) ?? [];
    for (let index = countBefore(own.length, (at) => (own[at]?.until ?? 0) < since); index < own.length; index++) {
      const { from, until, gap = Infinity } = own[index] as Success;
      // A probe is sent after the answer to the one before it.
      const secondAnswerAt = Math.max(from, since) + 2 * gap;
      if (from >= since || secondAnswerAt <= until) return Math.min(until, secondAnswerAt);
    }
    return Infinity;
  }
}
