/** When a protocol had converged, counted from a given moment. Times are in ns. */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { byzantineOn } from '../../nemesis/registry.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import { isMutation } from '../model/workload.ts';
import { NS_PER_MS } from '../util/time-units.ts';
import type { CheckContext } from './checker.ts';
import { isRecord } from './data-fields.ts';
import { OK } from './operations.ts';
import { unreadableMembers } from './resumed-service.ts';
import { wrongViewIntervals } from './view-errors.ts';

/**
 * The earliest and the latest time at which it may have converged. They are equal if the time is exact, and Infinity if
 * it never did.
 */
export type ConvergedBetween = readonly [earliest: number, latest: number];

/**
 * `nothing`: no data was acknowledged before that moment. `unobserved`: neither the members' lines nor polls show it.
 */
export type ConvergenceTime = (moment: number) => ConvergedBetween | 'nothing' | 'unobserved';

/** Returns a protocol's convergence time for any moment from `since` on. Call this after the last line. */
export function convergenceTimeOf(context: CheckContext, channel: CheckedChannel, since: number): ConvergenceTime {
  const hasData = [...(context.planned.get(channel.name) ?? [])].some(isMutation);
  const afterLoad = byPolls(context, channel.name);
  const polled: ConvergenceTime = (moment) => byCheck(context, channel, moment) ?? afterLoad(moment);
  if (channel.role !== 'membership') {
    const firstAt = firstAcknowledgedAt(context, channel);
    return byArrivals(context, channel.name) ?? ((moment) => (moment < firstAt ? 'nothing' : polled(moment)));
  }
  const listed = byStatuses(context, channel.name, since);
  if (listed === undefined) return polled;
  const readBack = byReadBack(context, channel.name);
  const delivered = byDeliveries(context, channel.name);
  return (moment) => {
    const at = listed(moment);
    const [deliveredAfter, deliveredBy] = delivered(moment);
    const checked = hasData && context.plan.systemData?.isCompared ? byCheck(context, channel, moment) : undefined;
    // A real system has membership and data in one protocol. Polls show its data only in checks, and after the load.
    const data = hasData && moment >= (context.timeline.healedAt ?? Infinity) ? polled(moment) : 'nothing';
    const [low, high] = typeof data === 'string' ? [at, at] : data;
    // A check compares all keys. A write that is missing once they agree is lost or overwritten.
    const [readAfter, readBy] = checked ?? readBack(moment);
    return [Math.max(at, readAfter, deliveredAfter, low), Math.max(at, readBy, deliveredBy, high)];
  };
}

/** Returns when a client's first change of data was acknowledged; Infinity if none was. */
function firstAcknowledgedAt({ facts: { operations }, channels }: CheckContext, channel: CheckedChannel): number {
  const index = channels.indexOf(channel);
  const isChange = operations.kinds.map(({ f }) => isMutation(f));
  let first = Infinity;
  for (let op = 0; op < operations.size; op++) {
    if (operations.channel.get(op) === index && operations.outcome.get(op) === OK && isChange[operations.kind.get(op)])
      first = Math.min(first, operations.endedAt.get(op));
  }
  return first;
}

function byStatuses(context: CheckContext, channel: string, since: number): ((moment: number) => number) | undefined {
  const views = context.facts.views.get(channel);
  if (views === undefined || (views.logs.length === 0 && !views.isPreformed)) return undefined;
  const { members, faults } = context.plan;
  const wrong = wrongViewIntervals(views, context.timeline, members, byzantineOn(faults, channel), since);
  return (moment) => {
    const latest = wrong[countBefore(wrong.length, (index) => (wrong[index]?.[0] ?? 0) <= moment) - 1];
    return Math.max(moment, latest?.[1] ?? 0);
  };
}

function byArrivals(context: CheckContext, channel: string): ConvergenceTime | undefined {
  const items = context.facts.propagationOf(channel).sort((a, b) => a.acknowledgedAt - b.acknowledgedAt);
  if (items.length === 0) return undefined;
  const acknowledgedAt = Float64Array.from(items, (item) => item.acknowledgedAt);
  const everywhereAt = Float64Array.from(items, ({ reachedAllAt = Infinity }) => reachedAllAt);
  for (let i = 1; i < items.length; i++) everywhereAt[i] = Math.max(everywhereAt[i] ?? 0, everywhereAt[i - 1] ?? 0);
  const losses = stateLosses(context, channel);
  return (moment) => {
    const count = countBefore(acknowledgedAt.length, (index) => (acknowledgedAt[index] ?? 0) <= moment);
    if (count === 0) return 'nothing';
    let at = Math.max(moment, everywhereAt[count - 1] ?? 0);
    for (const { lostAt, recoveredAt } of losses) if (lostAt <= moment) at = Math.max(at, recoveredAt);
    return [at, at];
  };
}

/** Returns when a real system's members had the writes that were acknowledged by a moment, and read back. */
function byReadBack({ facts, plan }: CheckContext, channel: string): (moment: number) => ConvergedBetween {
  const writes = (plan.systemData?.isCompared === true && facts.readBacks.get(channel)?.outcomes()) || [];
  // If the members agree without a write, it is lost, which is another property.
  const ifMissing = facts.convergenceOf(channel).equalAt === undefined ? Infinity : 0;
  return (moment) => {
    const before = writes.filter(([{ acknowledgedAt }]) => acknowledgedAt <= moment);
    const lastAt = (side: 0 | 1): number =>
      before.reduce((last, write) => Math.max(last, write[side].reachedAllAt ?? ifMissing), moment);
    return [lastAt(0), lastAt(1)];
  };
}

/**
 * Returns when a real system's members had the broadcasts that were accepted by a moment. Those that it lost count
 * against coverage instead.
 */
function byDeliveries({ facts }: CheckContext, channel: string): (moment: number) => ConvergedBetween {
  const broadcasts = facts.propagationOf(channel);
  return (moment) => {
    let [earliest, latest] = [moment, moment];
    for (const { acknowledgedAt, reachedAllAt, reachedAllAfter } of broadcasts) {
      if (acknowledgedAt > moment || reachedAllAt === undefined) continue;
      earliest = Math.max(earliest, reachedAllAfter ?? reachedAllAt);
      latest = Math.max(latest, reachedAllAt);
    }
    return [earliest, latest];
  };
}

/** Returns when members that run at the end lost their state, and when they had it again. */
function stateLosses({ facts, timeline }: CheckContext, channel: string): { lostAt: number; recoveredAt: number }[] {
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

/** Undefined unless a check polled the protocol from that moment on. */
function byCheck({ facts }: CheckContext, channel: CheckedChannel, moment: number): ConvergedBetween | undefined {
  const { from = 0, end } = facts.steps.checkAfter(moment) ?? {};
  if (!promisesConvergence(channel) || (end?.agreedMs ?? end?.differedMs) === undefined) return undefined;
  const timeOf = (ms: number): number => Math.max(moment, from + ms * NS_PER_MS);
  return [timeOf(end?.differedMs ?? -Infinity), timeOf(end?.agreedMs ?? Infinity)];
}

export const promisesConvergence = ({ converges, claims }: CheckedChannel): boolean =>
  converges && claims.some(({ property, strength }) => property === 'convergence' && strength !== 'none');

function byPolls(context: CheckContext, channel: string): ConvergenceTime {
  const { facts, timeline } = context;
  if (unreadableMembers(context).length > 0) return () => [Infinity, Infinity];
  const { equalAt, unequal } = facts.convergenceOf(channel);
  const views = [...(facts.polls.get(channel)?.views.values() ?? [])];
  const isEmpty = views.length > 0 && views.every((view) => isRecord(view) && Object.keys(view).length === 0);
  return (moment) => {
    if (isEmpty) return 'nothing';
    if (equalAt === undefined && unequal === undefined) return 'unobserved';
    // Polls begin after the load, so views may differ by writes that followed an earlier moment.
    if (moment < (timeline.healedAt ?? Infinity)) return [moment, equalAt ?? Infinity];
    if (equalAt === undefined) return [Infinity, Infinity];
    return [Math.max(moment, unequal?.earliest ?? 0), Math.max(moment, equalAt)];
  };
}
