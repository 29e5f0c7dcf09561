/**
 * Checks two properties of dissemination. `delivery`: each broadcast is delivered unaltered, and at most once per life
 * of a member. `coverage`: the residue (the fraction of (broadcast, member) pairs without a delivery) does not exceed
 * the claimed rate.
 *
 * Coverage uses only fault-free broadcasts: until the delivery bound expires, all members are up, reachable and, if
 * membership supplies the peers, listed as alive by all. Each broadcast's residue is one sample in [0, 1], because its
 * misses are correlated. Concurrent broadcasts may share gossip partners, so the sample size is divided by their
 * maximum overlap (tail-bound.ts).
 * A second sample includes broadcasts under mild faults, and allows for the deliveries that these can prevent. A third
 * consists of the broadcasts that follow the final reads (harness/run/final-broadcaster.ts).
 *
 * The claim is violated if the residue, overall or of one member, has p < 1e-9. A small effective sample cannot reach
 * that level, even with many broadcasts; the reason then notes that the residue is above the claim. For 1e-9 < p < 1%
 * the verdict is `unknown`.
 */

import type { BroadcastLog, Deliver } from '../../../domain/facts/broadcasts.ts';
import type { CheckContext, Checker, CountedAmount, MaybeResult } from '../../../domain/facts/checker.ts';
import { isRecord } from '../../../domain/facts/data-fields.ts';
import { FAIL } from '../../../domain/facts/operations.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { servingMembers } from '../../../domain/model/plans/groups.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatTimestamp, memberInLife, plural } from '../../../util/format.ts';
import { beforeExemptions, claimOf, conclude, whyNotPlanned } from '../common/claims.ts';
import { withError } from '../common/rejections.ts';
import { checkCoverage } from './coverage.ts';

export function createDeliveryChecker(context: CheckContext): Checker {
  // A replicated-map protocol may broadcast too, and is checked if it makes the same claims.
  const channels = context.channels.filter(
    (channel) =>
      channel.role === 'dissemination' ||
      channel.hasAdapterDeliveries ||
      (channel.role === 'map' && claimsDissemination(channel)),
  );
  return {
    end: () =>
      channels.flatMap((channel) => {
        const log = context.facts.broadcasts.get(channel.name);
        const results =
          log === undefined ? [] : [checkDelivery(context, channel, log), checkCoverage(context, channel, log)];
        return results.filter((property) => property !== undefined);
      }),
    amounts: () => [...context.facts.broadcasts].flatMap(([channel, log]) => deliveryAmounts(context, channel, log)),
  };
}

function deliveryAmounts(context: CheckContext, channel: string, log: BroadcastLog): CountedAmount[] {
  if (whyNotPlanned('broadcasts', context, channel) !== undefined) return [];
  let [missed, due, missedWhileDown, sentWhileDown] = [0, 0, 0, 0];
  for (const broadcast of log.propagation?.outcomes() ?? []) {
    missed += broadcast.missed.length;
    due += broadcast.reached + broadcast.missed.length;
    missedWhileDown += broadcast.down?.missed ?? 0;
    sentWhileDown += broadcast.down?.receivers ?? 0;
  }
  const duplicates = ['duplicate_deliveries', log.ofCorrect.duplicates, log.ofCorrect.deliveries] as const;
  const apart = sentWhileDown > 0 ? [['missed_while_down', missedWhileDown, sentWhileDown] as const] : [];
  return servingMembers(context.plan).length < 2
    ? [duplicates]
    : [['missed_deliveries', missed, due], ...apart, duplicates];
}

function claimsDissemination(channel: CheckedChannel): boolean {
  return channel.claims.some(({ property }) => property === 'delivery' || property === 'coverage');
}

function checkDelivery(context: CheckContext, channel: CheckedChannel, log: BroadcastLog): MaybeResult {
  const claimed = claimOf(context, channel, 'delivery');
  if (claimed === undefined) return undefined;
  const byzantineMembers = byzantineOn(context.plan.faults, channel.name);
  const violations = new Violations();
  for (const { instance, line } of log.repeated) {
    violations.addAt(
      'duplicate',
      { members: [line.member], time: line.time },
      () => `${nameOf(line)} delivered ${log.name(instance)} twice, again at ${formatTimestamp(line.time)}.`,
      () => [log.firstLine(instance), line as Data],
    );
  }
  for (const { instance, line } of log.differing) {
    if (byzantineMembers.has(line.origin)) continue;
    const first = log.values.text(log.firstValue.get(instance));
    violations.addAt(
      'altered',
      { members: [line.member], time: line.time },
      () => `${nameOf(line)} delivered ${log.name(instance)} as ${JSON.stringify(line.value)}, others as ${first}.`,
      () => [log.firstLine(instance), line as Data],
    );
  }
  for (let instance = 0; instance < log.instances; instance++) {
    const value = log.firstValue.get(instance);
    if (value < 0 || byzantineMembers.has(log.origin[instance] ?? '')) continue;
    const slot = log.instanceOp.get(instance);
    const report = (why: string): void => {
      const member = log.member(log.firstMember.get(instance));
      const at = formatTimestamp(log.firstAt.get(instance));
      violations.addAt(
        'unwritten',
        { members: [member], time: log.firstAt.get(instance) },
        () => `${member} delivered ${log.name(instance)} as ${log.values.text(value)} at ${at}${why}.`,
        () => [slot < 0 ? undefined : log.invokeLine(slot), log.firstLine(instance)],
      );
    };
    if (slot < 0) {
      if (log.matchIndeterminate(instance) < 0) report(log.neverSentText(instance));
    } else if (log.opValue.get(slot) !== value) {
      report(`, but its origin broadcast ${log.values.text(log.opValue.get(slot))}`);
    } else if (log.opOutcome.get(slot) === FAIL) {
      report(', but its origin had rejected the broadcast');
    } else if (log.wasDeliveredEarly(instance, context.conditions.schedulingMs)) {
      report(` before it was requested at ${formatTimestamp(log.opInvokedAt.get(slot))}`);
    }
  }
  for (const conflict of log.conflicts) {
    if (byzantineMembers.has(log.member(log.opMember.get(conflict.slot)))) continue;
    violations.add(
      'reused',
      () => `An origin contradicts itself: ${log.conflictText(conflict)}.`,
      () => [log.invokeLine(conflict.slot), log.firstLine(conflict.instance)],
    );
  }
  const listed = checkViews(context, channel, log, violations);
  return conclude(claimed, {
    checked: log.deliveries,
    ...violations.findings,
    located: beforeExemptions(claimed, violations.located),
    inapplicable: whyNotPlanned('broadcasts', context, channel.name),
    missing: missingDeliveries(context, channel, log),
    validReason: `every broadcast was delivered unchanged and at most once (${plural(log.deliveries, 'delivery', 'deliveries')})`,
    invalidReason: `${violations.count} of ${plural(log.deliveries, 'delivery', 'deliveries')} invalid: duplicated, never sent, or only listed in a view`,
    details: { broadcasts: log.operations, deliveries: log.deliveries, listed },
  });
}

/** Faults may leave no broadcast for `coverage` to check, and a system that forwards nothing must not pass then. */
function missingDeliveries(context: CheckContext, channel: CheckedChannel, log: BroadcastLog): string | undefined {
  if (log.deliveries === 0) return withError('no broadcast was delivered', context, channel.name, 'broadcast');
  const isLocalOnly =
    channel.hasAdapterDeliveries && servingMembers(context.plan).length > 1 && log.remoteDeliveries === 0;
  return isLocalOnly ? 'no broadcast reached another member' : undefined;
}

/** Checks that each member really delivered the broadcasts that its final view lists. Returns how many are listed. */
function checkViews(context: CheckContext, channel: CheckedChannel, log: BroadcastLog, violations: Violations): number {
  const byzantineMembers = byzantineOn(context.plan.faults, channel.name);
  const polls = context.facts.polls.get(channel.name);
  // A member that stalled may respond to the final read, and deliver, after the final broadcasts have begun.
  const logs = [log, context.facts.finalBroadcasts.logs.get(channel.name) ?? []].flat();
  let listed = 0;
  for (const [name, { digest, time }] of polls?.last ?? []) {
    const member = log.memberIndex.get(name);
    if (member === undefined || byzantineMembers.has(name)) continue;
    for (const { origin, life, from, until } of deliveredRangesIn(polls?.views.get(digest))) {
      for (let sequence = from; sequence <= until; sequence++) {
        listed++;
        if (logs.some((each) => each.hasDelivered(member, origin, life, sequence))) continue;
        violations.add(
          'undelivered',
          () =>
            `${name}'s view at ${formatTimestamp(time)} lists broadcast ${sequence} of ${origin}, which ${name} never delivered.`,
          () => [{ type: 'view', time, member: name, origin, life, sequence }],
        );
        // Report only the first missing broadcast: a range may be very long.
        break;
      }
    }
  }
  return listed;
}

interface SequenceRange {
  readonly origin: string;
  readonly life: number;
  readonly from: number;
  readonly until: number;
}

/**
 * Parses the delivered ranges in a view, keyed by origin and life: `{"n1/1": "1-3,6"}`. A map nests this under the
 * empty key.
 */
function deliveredRangesIn(view: Data | undefined): SequenceRange[] {
  if (!isRecord(view)) return [];
  return Object.entries(isRecord(view['']) ? view[''] : view).flatMap(([source, ranges]) => {
    const [, origin, life] = /^(.+)\/(\d+)$/.exec(source) ?? [];
    if (origin === undefined || typeof ranges !== 'string') return [];
    return [...ranges.matchAll(/(\d+)(?:-(\d+))?/g)].map(([, from, until = from]) => ({
      origin,
      life: Number(life),
      from: Number(from),
      until: Number(until),
    }));
  });
}

function nameOf({ member, life }: Deliver): string {
  return memberInLife(member, life);
}
