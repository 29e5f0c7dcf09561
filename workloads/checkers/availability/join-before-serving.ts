/**
 * Checks `join-before-serving`: a process reports that it serves clients only once it knows another member. One that
 * serves earlier takes itself for the whole cluster, so it owns every key and applies every cluster-wide limit to
 * itself alone.
 */

import type { CheckContext, Checker, MaybeResult } from '../../../domain/facts/checker.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { hasExactTimes } from '../../../domain/model/claims/conditions.ts';
import type { ObserveLine } from '../../../domain/model/history.ts';
import { initialSize } from '../../../domain/model/plans/added-members.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { listingOf } from '../../../domain/model/plans/groups.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { claimOf, conclude, whyIncomplete } from '../common/claims.ts';

const PROPERTY = 'join-before-serving';
/** A real member's view and its availability are separate requests, so it may join between the two. */
const READ_MARGIN_NS = 1e9;

/** A process's first report that it serves. */
interface FirstServing {
  readonly line: ObserveLine;
  readonly uptimeIndex: number;
}

export function createJoinBeforeServingChecker(context: CheckContext): Checker {
  const firsts = new Map<string, FirstServing>();
  return {
    lineKinds: ['serves'],
    line(line) {
      if (line.type !== 'observe' || line.kind !== 'serves' || !line.serves) return;
      const uptimeIndex = (context.timeline.uptimes.get(line.member)?.length ?? 0) - 1;
      firsts.getOrInsertComputed(`${line.member} ${uptimeIndex}`, () => ({ line, uptimeIndex }));
    },
    end: () => context.channels.flatMap((channel) => check(context, channel, [...firsts.values()]) ?? []),
  };
}

function check(context: CheckContext, channel: CheckedChannel, all: readonly FirstServing[]): MaybeResult {
  const claimed = claimOf(context, channel, PROPERTY);
  if (claimed === undefined) return undefined;
  const { facts, plan, cluster } = context;
  // A protocol may serve with the members that the membership protocol beside it knows.
  const views = [...facts.views.values()];
  const [isAlone, lists] = [initialSize(plan) < 2, listingOf(plan)];
  const hasPeers = (member: string): boolean => plan.members.some(({ name }) => name !== member && lists(member, name));
  const firsts = isAlone
    ? []
    : all.filter(
        ({ line }) => line.channel === channel.name && !copiedMembers(plan).has(line.member) && hasPeers(line.member),
      );
  const violations = new Violations();
  for (const { line, uptimeIndex } of firsts) {
    const { member, time } = line;
    const byNs = time + (hasExactTimes({ plan, cluster }) ? 0 : READ_MARGIN_NS);
    const knows = (other: string): boolean =>
      views.some((history) => {
        const log = history.of(member, other, uptimeIndex);
        return ((log?.recalled ?? log?.entries[0])?.time ?? Number.POSITIVE_INFINITY) <= byNs;
      });
    if (plan.members.some(({ name }) => name !== member && knows(name))) continue;
    violations.addAt(
      uptimeIndex > 0 ? 'restart' : 'first-start',
      { members: [member], time },
      () => `${member} reported at ${formatTimestamp(time)} that it serves clients, but it knew no other member.`,
      () => [{ type: 'observe', time, member, kind: 'serves', serves: true }],
    );
  }
  return conclude(claimed, {
    checked: firsts.length,
    ...violations.findings,
    inapplicable: isAlone ? 'the cluster starts with one member' : undefined,
    missing: firsts.length === 0 ? 'no member reported that it serves clients' : whyIncomplete(context),
    validReason: `in ${plural(firsts.length, 'start')}, the member knew another one before it served clients`,
    invalidReason: `in ${violations.count} of ${plural(firsts.length, 'start')}, the member served clients before it knew any other`,
  });
}
