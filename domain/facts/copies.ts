/** What each process acknowledged in a real system with Byzantine members, and how much of that was lost. */

import type { CheckedChannel, FallbackClaim } from '../model/claims/channel-claims.ts';
import { maxByzantineOf } from '../model/claims/tolerance.ts';
import type { InvokeLine } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { copiedMembers } from '../model/plans/copied-members.ts';
import { servingAmong } from '../model/plans/groups.ts';
import type { ByzantineOutcome, ProcessOutcome, PropertyResult } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { type CopyLog, processOf } from './copy-log.ts';
import { fieldsOf } from './data-fields.ts';
import { OK } from './operations.ts';

/** Returns the `details` in which a checker says who acknowledged the writes that it found lost. */
export function lostByProcess(plan: PlanWithoutOps, lost: readonly InvokeLine[]): PropertyResult['details'] {
  if (copiedMembers(plan).size === 0) return undefined;
  return { lostBy: Object.fromEntries([...Map.groupBy(lost, processOf)].map(([name, { length }]) => [name, length])) };
}

export function byzantineOutcome(
  log: CopyLog,
  context: CheckContext,
  properties: readonly PropertyResult[],
): ByzantineOutcome {
  const { channels, conditions, facts, timeline } = context;
  // A result that leaves out the exempt writes has no losses of its own.
  const ofWrites = properties.flatMap(({ details, judged }) =>
    details?.lostBy === undefined || judged === 0 ? [] : [fieldsOf(details.lostBy)],
  );
  const isObserved = timeline.finalAt !== undefined && ofWrites.length + facts.broadcasts.size > 0;
  const undelivered = undeliveredOperations(context, (channel) =>
    servingAmong(context.plan, facts.correctAtEnd(channel).keys()),
  );
  const processes = [...log.sent].map(([name, sent]): ProcessOutcome => {
    const acknowledged = sent.filter((op) => facts.operations.outcome.get(op) === OK);
    const lostWrites = ofWrites.reduce((sum, lostBy) => sum + Number(lostBy[name] ?? 0), 0);
    const lost = lostWrites + acknowledged.filter((op) => undelivered.has(op)).length;
    const exit = log.exits.get(name);
    return {
      name,
      sent: sent.length,
      acknowledged: acknowledged.length,
      ...(isObserved && { lost }),
      ...(log.upAtMs.has(name) && { upAtMs: log.upAtMs.get(name) }),
      ...(exit && { exit }),
    };
  });
  const tolerated = Math.min(
    conditions.n,
    ...channels.map((one) => maxByzantineOf(one, one.plan.settings, conditions.n)),
  );
  return { tolerated, processes };
}

/** With `--strict`, what Byzantine members acknowledged must be delivered too, unless the system tolerates them. */
export function requiresByzantineBroadcasts({ plan, conditions }: CheckContext, channel: CheckedChannel): boolean {
  return (
    channel.claims.some(({ property, isStrict }: FallbackClaim) => property === 'broadcast-safety' && isStrict) &&
    copiedMembers(plan).size > maxByzantineOf(channel, channel.plan.settings, conditions.n)
  );
}

/** Returns the broadcasts that a correct member, other than their origin, has not delivered. */
export function undeliveredOperations(
  { facts }: CheckContext,
  correctOn: (channel: string) => Iterable<string>,
): Set<number> {
  const undelivered = new Set<number>();
  for (const [channel, log] of facts.broadcasts) {
    const receivers = [...correctOn(channel)].flatMap((name) => log.memberIndex.get(name) ?? []);
    for (let slot = 0; slot < log.operations; slot++) {
      const [instance, origin] = [log.opInstance.get(slot), log.opMember.get(slot)];
      if (instance >= 0 && receivers.some((member) => member !== origin && !log.everDelivered.has(instance, member)))
        undelivered.add(log.opId.get(slot));
    }
  }
  return undelivered;
}
