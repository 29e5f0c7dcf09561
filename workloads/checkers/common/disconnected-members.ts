/** Exempts the members that no protocol could have connected to the cluster. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { endOf, upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import type { ViewHistory } from '../../../domain/facts/views.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { hasExactTimes } from '../../../domain/model/claims/conditions.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import { names } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { findDisconnected, topologyOf } from '../../node-topology.ts';
import { seedsLeavingTogether, strandedMembers } from './joining.ts';

/** On real clusters, a member becomes reachable at most this much later than planned. */
const REAL_JOIN_MARGIN_MS = 1500;

/** Exempts the members that the plan left without a seed to rejoin through, if they did stay apart. */
export function strandedExemptions(context: CheckContext, membership: CheckedChannel): Exemption[] {
  const { conditions, plan } = context;
  // Whether a real system leaves on SIGTERM is up to it.
  const seeds = (membership.plan.system === true ? undefined : seedsLeavingTogether(plan)) ?? [];
  const joinMs = membership.bounds.convergenceMs ?? Number.POSITIVE_INFINITY;
  // A member that never met another has no more to go on than one that lost its state.
  const unjoined = conditions.stayDown?.length ? neverJoined(context, membership) : [];
  const livesLost = [...conditions.livesLost, ...unjoined];
  const stranded = strandedMembers(
    plan,
    { ...conditions, livesLost },
    joinMs,
    hasExactTimes(context) ? 0 : REAL_JOIN_MARGIN_MS,
  );
  if (seeds.length + stranded.length === 0) return [];
  const groups = acquaintedGroups(context.timeline, context.facts.views.get(membership.name));
  if (groups.length < 2) return [];
  return groups.flatMap((members) => {
    const lost = members.filter((name) => seeds.includes(name) || stranded.includes(name));
    if (lost.length === 0) return [];
    const why = lost.some((name) => seeds.includes(name))
      ? `the seeds ${names(seeds)} left together, restarted without state, and did not find the cluster`
      : `${names(lost)} ${lost.some((name) => conditions.livesLost.includes(name)) ? 'restarted without state' : 'had yet to join'} while the seeds were down or isolated, and did not find the cluster`;
    return { why, members, fromMs: Math.min(...lost.map((name) => lastLifeStartMs(context, name))) };
  });
}

/** Returns the members of which no process ever listed another member. */
function neverJoined({ plan, timeline, facts }: CheckContext, membership: CheckedChannel): string[] {
  const views = facts.views.get(membership.name);
  if (views === undefined || plan.hasFormed === true) return [];
  const members = [...timeline.uptimes.keys()];
  const hasListed = (observer: string, subject: string): boolean =>
    (timeline.uptimes.get(observer) ?? []).some((_, index) => views.of(observer, subject, index)?.entries.length);
  const hasMet = (member: string, other: string): boolean =>
    views.lists(member, other) ? hasListed(member, other) : hasListed(other, member);
  return members.filter((member) => !members.some((other) => other !== member && hasMet(member, other)));
}

/**
 * Splits the processes that run at the end into groups, so that no two of different groups have ever listed each other.
 */
export function acquaintedGroups(timeline: Timeline, views: ViewHistory | undefined): string[][] {
  const up = upAtEnd(timeline);
  const knows = (observer: string, subject: string): boolean => {
    const log = views?.of(observer, subject, (timeline.uptimes.get(observer)?.length ?? 0) - 1);
    const entries = [log?.recalled, ...(log?.entries ?? [])];
    return entries.some((entry) => entry?.status === 'alive' && entry.life === up.get(subject));
  };
  const haveMet = (a: string, b: string): boolean =>
    knows(a, b) ? knows(b, a) || views?.lists(b, a) === false : knows(b, a) && views?.lists(a, b) === false;
  const remaining = new Set(up.keys());
  const groups: string[][] = [];
  for (const first of remaining) {
    const group = new Set([first]);
    for (const member of group) {
      remaining.delete(member);
      for (const other of remaining) if (haveMet(member, other)) group.add(other);
    }
    groups.push([...group]);
  }
  return groups.sort((a, b) => b.length - a.length);
}

function lastLifeStartMs({ timeline }: CheckContext, member: string): number {
  const uptimes = timeline.uptimes.get(member) ?? [];
  return (uptimes.find(({ life }) => life === uptimes.at(-1)?.life)?.from ?? 0) / NS_PER_MS;
}

/**
 * Exempts the running members that the adapter failed to add to the cluster. The system is not to blame that they stay
 * alone.
 */
export function failedJoinExemptions(context: CheckContext): Exemption[] {
  return context.facts.refusals
    .filter(({ action, member, life }) => action === 'join' && context.timeline.lifeEndedAt(member, life) === undefined)
    .map(({ member }) => ({
      why: `the join of ${member} failed`,
      members: [member],
      fromMs: lastLifeStartMs(context, member),
    }));
}

/**
 * Exempts a broadcast protocol from when permanent crashes had disconnected the fixed topology that the plan gives it.
 */
export function topologyExemptions(context: CheckContext, channel: CheckedChannel): Exemption[] {
  const { plan, conditions, planned, timeline } = context;
  const { topology } = channel.plan.settings as { readonly topology?: string };
  const { stayDown = [] } = conditions;
  if (topology === undefined || stayDown.length === 0 || planned.get(channel.name)?.has('broadcast') !== true)
    return [];
  const neighbours = topologyOf(
    topology,
    plan.members.map(({ name }) => name),
  );
  const stranded = findDisconnected(neighbours, new Set(stayDown));
  if (stranded === undefined) return [];
  const downAt = stayDown.flatMap((name) => timeline.uptimes.get(name)?.slice(-1).map(endOf) ?? []);
  const why = `every neighbour through which ${stranded} can reach the cluster is gone`;
  return [{ why, fromMs: Math.min(timeline.lastTime, ...downAt) / NS_PER_MS }];
}
