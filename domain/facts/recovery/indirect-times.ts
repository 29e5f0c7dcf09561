/**
 * What a finished history shows about data apart from the comparisons of steps: the writes that a protocol applied, the
 * read-back of a real system, and the polls after the load. Times are in ns.
 */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import { isMutation } from '../../model/workload.ts';
import type { CheckContext } from '../checker.ts';
import { isRecord } from '../data-fields.ts';
import { OK } from '../operations.ts';
import type { Propagated } from '../propagation.ts';
import { unreadableMembers } from '../resumed-service.ts';
import type { IndirectTimes } from './parts.ts';

export type Source = Omit<CheckContext, 'cluster'>;

export const indirectTimesOf = (context: Source, channel: CheckedChannel): IndirectTimes => ({
  firstChangeAt: firstAcknowledgedAt(context, channel),
  applied: channel.role === 'membership' || channel.isSystem ? undefined : byArrivals(context, channel.name),
  readBack: byReadBack(context, channel.name),
  polled: byPolls(context, channel.name),
});

function firstAcknowledgedAt({ facts: { operations }, channels }: Source, channel: CheckedChannel): number {
  const index = channels.indexOf(channel);
  const isChange = operations.kinds.map(({ f }) => isMutation(f));
  let first = Infinity;
  for (let op = 0; op < operations.size; op++) {
    if (operations.channel.get(op) === index && operations.outcome.get(op) === OK && isChange[operations.kind.get(op)])
      first = Math.min(first, operations.endedAt.get(op));
  }
  return first;
}

/** Returns undefined for a moment before the first of the items. */
function lastArrival(items: readonly Propagated[], ifMissing: number): (moment: number) => number | undefined {
  const sorted = items.toSorted((a, b) => a.acknowledgedAt - b.acknowledgedAt);
  const everywhereAt = Float64Array.from(sorted, ({ reachedAllAt = ifMissing }) => reachedAllAt);
  for (let i = 1; i < sorted.length; i++) everywhereAt[i] = Math.max(everywhereAt[i] ?? 0, everywhereAt[i - 1] ?? 0);
  return (moment) => everywhereAt[countBefore(sorted.length, (at) => (sorted[at]?.acknowledgedAt ?? 0) <= moment) - 1];
}

function byArrivals(context: Source, channel: string): IndirectTimes['applied'] {
  const items = context.facts.propagationOf(channel);
  if (items.length === 0) return undefined;
  const [arrivalBy, losses] = [lastArrival(items, Infinity), stateLosses(context, channel)];
  return (moment) => {
    let at = arrivalBy(moment);
    if (at === undefined) return undefined;
    for (const { lostAt, recoveredAt } of losses) if (lostAt <= moment) at = Math.max(at, recoveredAt);
    return Math.max(moment, at);
  };
}

/** Returns when members that run at the end lost their state, and when they had it again. */
function stateLosses({ facts, timeline }: Source, channel: string): { lostAt: number; recoveredAt: number }[] {
  const writes = facts.writes.get(channel);
  if (writes === undefined) return [];
  const running = facts.correctAtEnd(channel);
  return [...writes.stateRecoveries.byMember].flatMap(([index, recoveries]) => {
    const member = writes.log.member(index);
    return (running.has(member) ? recoveries : []).map(({ life, recoveredAt = Infinity }) => ({
      lostAt: timeline.lifeEndedAt(member, life) ?? Infinity,
      recoveredAt,
    }));
  });
}

function byReadBack({ facts }: Source, channel: string): IndirectTimes['readBack'] {
  const writes = facts.readBacks.get(channel)?.outcomes() ?? [];
  // If the members agree without a write, it is lost, which is another property.
  const ifMissing = facts.convergenceOf(channel).equalAt === undefined ? Infinity : 0;
  const [earliest, latest] = ([0, 1] as const).map((side) =>
    lastArrival(
      writes.map((write) => write[side]),
      ifMissing,
    ),
  );
  return (moment) => {
    const [low, high] = [earliest?.(moment), latest?.(moment)];
    return low === undefined || high === undefined ? 'unobserved' : [low, high];
  };
}

function byPolls(context: Source, channel: string): IndirectTimes['polled'] {
  const { facts, timeline } = context;
  if (unreadableMembers(context).length > 0) return () => [Infinity, Infinity];
  const { equalAt, unequal } = facts.convergenceOf(channel);
  const views = [...(facts.polls.get(channel)?.views.values() ?? [])];
  const isEmpty = views.length > 0 && views.every((view) => isRecord(view) && Object.keys(view).length === 0);
  return (moment) => {
    if (isEmpty) return undefined;
    if (equalAt === undefined && unequal === undefined) return 'unobserved';
    // Polls begin after the load, so views may differ by writes that followed an earlier moment.
    if (moment < (timeline.healedAt ?? Infinity)) return [moment, equalAt ?? Infinity];
    return equalAt === undefined ? [Infinity, Infinity] : [unequal?.earliest ?? moment, equalAt];
  };
}
