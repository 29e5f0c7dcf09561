/** How long a system may take to serve clients again, and when it need not. */

import type { CheckContext } from '../../../harness/facts/checker.ts';
import { upAtEnd } from '../../../harness/facts/timeline/uptimes.ts';
import type { CheckedChannel } from '../../../harness/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../harness/model/plans/copied-members.ts';
import { names } from '../../../harness/util/format.ts';
import { NS_PER_MS } from '../../../harness/util/time-units.ts';
import { claimOf, faultFreeSince } from '../common/claims.ts';
import { recoveryMs } from '../common/exempt-intervals.ts';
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

/** Returns why the run's faults may rule out a recovery before the final reads, if they do. */
export function whyOutageIsAllowed(context: CheckContext, channel: CheckedChannel): string | undefined {
  const up = upAtEnd(context.timeline);
  const exited = [...copiedMembers(context.plan)].filter((name) => !up.has(name));
  if (exited.length > 0 && 2 * up.size <= context.conditions.n) return `no majority ran after ${names(exited)} exited`;
  const { exemptions } = claimOf(context, channel, 'final-availability') ?? {};
  if (exemptions === undefined) return whyMembersAreLost(context);
  const { finalAt = 0 } = context.timeline;
  const { boundMs } = recoveryTimes(context, channel);
  return exemptions.ofAny.some(([, until]) => until + boundMs * NS_PER_MS > finalAt)
    ? exemptions.describe()
    : undefined;
}

/** The fault model of a system that declares none: it must recover if all members are back with their state. */
function whyMembersAreLost({ conditions: { livesLost } }: CheckContext): string | undefined {
  return livesLost.length === 0 ? undefined : `${names(livesLost)} stayed down or restarted without state`;
}
