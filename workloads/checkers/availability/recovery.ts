/** How long a system may take to serve clients again, and when it need not. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { names } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { claimOf, faultFreeSince } from '../common/claims.ts';
import { recoveryMs } from '../common/exempt-intervals.ts';
import { StateRecoveries } from '../common/state-recoveries.ts';
import { FaultEpisodes } from '../common/time-bounds.ts';

/** Returns how long the system may take to recover, and how long it had before the final reads. */
export function recoveryTimes(context: CheckContext, channel: CheckedChannel): { boundMs: number; quietMs: number } {
  const { finalAt = 0 } = context.timeline;
  const lastEpisode = new FaultEpisodes(context, channel).boundsAt(finalAt);
  return {
    boundMs: Math.max(recoveryMs(channel), recoveryMs({ ...channel, bounds: lastEpisode })),
    quietMs: Math.max(0, finalAt - faultFreeSince(context)) / NS_PER_MS,
  };
}

/**
 * Returns why the run's faults may rule out a recovery before the final reads, if they do. `isFull` means that no
 * member serves any request.
 */
export function whyOutageIsAllowed(context: CheckContext, channel: CheckedChannel, isFull = false): string | undefined {
  const up = upAtEnd(context.timeline);
  const exited = [...copiedMembers(context.plan)].filter((name) => !up.has(name));
  if (exited.length > 0 && 2 * up.size <= context.conditions.n) return `no majority ran after ${names(exited)} exited`;
  const { exemptions } = claimOf(context, channel, 'final-availability') ?? {};
  if (exemptions === undefined) return whyMembersAreLost(context, channel, isFull);
  const { finalAt = 0 } = context.timeline;
  const { boundMs } = recoveryTimes(context, channel);
  return exemptions.ofAny.some(([, until]) => until + boundMs * NS_PER_MS > finalAt)
    ? exemptions.describe()
    : undefined;
}

/**
 * The fault model of a system that declares none: it must recover if all members are back with their state. A lost
 * shard may stay lost, but a system that served writes again after a loss cannot blame it for a full outage.
 */
function whyMembersAreLost(context: CheckContext, channel: CheckedChannel, isFull = false): string | undefined {
  const { livesLost, stayDown = [] } = context.conditions;
  if (livesLost.length === 0) return undefined;
  const unrecovered = isFull
    ? unrecoveredAt(context, channel, context.timeline.finalAt ?? context.timeline.lastTime)
    : livesLost;
  const lost = livesLost.filter((name) => stayDown.includes(name) || unrecovered.includes(name));
  return lost.length === 0 ? undefined : `${names(lost)} stayed down or restarted without state`;
}

/** Returns the members that had lost their state by then (ns), and not recovered. */
export function unrecoveredAt(context: CheckContext, channel: CheckedChannel, time: number): string[] {
  const { plan, timeline } = context;
  const lost = plan.members
    .map(({ name }) => name)
    .filter((name) => (timeline.lifeEndedAt(name, 1) ?? Infinity) < time);
  if (lost.length === 0) return lost;
  const recoveries = new StateRecoveries(context, channel, recoveryMs(channel));
  return lost.filter((name) => !recoveries.hasRecovered(name, time));
}
