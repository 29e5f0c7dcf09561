/**
 * Checks `survival`: a system that evicts its own members, as a split brain resolver does, must keep those that are up
 * and connected to a majority. They must have been connected for the whole refutation bound, because such decisions are
 * based on stale information. Members that are only indirectly connected may be evicted by design.
 */

import type { CheckContext, Checker, MaybeResult } from '../../../domain/facts/checker.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine, MemberLine } from '../../../domain/model/history.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { parseExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp, names, plural } from '../../../util/format.ts';
import { claimOf, conclude, declaredClaim, unconditionalClaim, whyIncomplete } from '../common/claims.ts';
import { recoveryMs } from '../common/exempt-intervals.ts';
import { Exemptions, NO_EXEMPTIONS } from '../common/exemptions.ts';
import { formByMember } from '../common/forms.ts';
import { connectivityOf, falsePositiveScaleMs } from '../common/mild-faults.ts';

export function createSurvivalChecker(context: CheckContext): Checker {
  const evictions: MemberLine[] = [];
  return {
    lineKinds: ['member'],
    line(line: HistoryLine) {
      // A member that the plan kills may also log a deliberate shutdown.
      if (line.type !== 'member' || line.event !== 'crash' || copiedMembers(context.plan).has(line.member)) return;
      if (parseExitReason(line.reason).cause === 'downed') evictions.push(line);
    },
    end: () => context.channels.flatMap((channel) => checkSurvival(context, channel, evictions) ?? []),
  };
}

function checkSurvival(context: CheckContext, channel: CheckedChannel, evictions: readonly MemberLine[]): MaybeResult {
  const { plan, timeline } = context;
  const declared = claimOf(context, channel, 'survival');
  // Correct members must survive a Byzantine one, whatever the system claims.
  if (declared === undefined && (evictions.length === 0 || copiedMembers(plan).size === 0)) return undefined;
  const claimed = declared ?? unconditionalClaim('survival', channel);
  const members = plan.members.map(({ name }) => name);
  const windowNs = (channel.bounds.refutationMs ?? (declared === undefined ? recoveryMs(channel) : 0)) * 1e6;
  const areConnected = connectivityOf(context, falsePositiveScaleMs(channel, windowNs / 1e6));
  const allStartedAt = Math.max(...[...timeline.uptimes.values()].map(([uptime]) => uptime?.from ?? 0));
  const inMajority = evictions.filter(({ member, time }) => {
    const until = decidedAt(time, evictions, timeline);
    const from = Math.max(allStartedAt, until - windowNs, lastRecoveryBefore(context, channel, until));
    const reachableFrom = (source: string): string[] =>
      members.filter((other) => other === source || areConnected(source, other, from, until));
    const side = reachableFrom(member);
    return 2 * side.length > members.length && side.every((source) => reachableFrom(source).join() === side.join());
  });
  const except = declaredClaim(channel, 'survival')?.except;
  const allowed = except === undefined ? [] : decisionsMatching(except.said, evictions, timeline);
  const excepted = inMajority
    .filter(({ time }) => allowed.includes(decidedAt(time, evictions, timeline)))
    .map(({ member, time }) => ({
      why: except?.why ?? '',
      members: [member],
      fromMs: decidedAt(time, evictions, timeline) / 1e6,
      untilMs: time / 1e6 + 1,
    }));
  const exemptions = new Exemptions([...claimed.exemptions.list, ...excepted]);
  const forbidden = inMajority.filter(({ member, time }) => !exemptions.covers([member], time));
  const violations = forbidden.length > 0 ? forbidden : inMajority;
  const [line] = violations;
  const witnessOf = (first: MemberLine, group: readonly MemberLine[]) => ({
    summary: `${names(group.map(({ member }) => member))} ran and could reach a majority of the ${members.length} members. At ${formatTimestamp(first.time)} the cluster shut them down.`,
    lines: group as unknown as Data[],
  });
  const stallOf = ({ time }: MemberLine) =>
    timeline.delays.explainEvent(decidedAt(time, evictions, timeline) - windowNs, time, channel.bounds.detectionMs);
  return conclude(
    { ...claimed, exemptions: forbidden.length > 0 ? NO_EXEMPTIONS : exemptions },
    {
      checked: members.length,
      violations: violations.length,
      // A member that is starved of CPU looks dead, so a stall of the host can cause this violation.
      isLate: true,
      witness: line && witnessOf(line, violations),
      forms: groupByForm(violations, ({ member, time }) => formByMember(context, member, time), witnessOf, stallOf),
      missing: whyIncomplete(context),
      validReason:
        evictions.length === 0
          ? 'the cluster shut down none of its members'
          : `the cluster shut down only members that were not fully connected to a majority: ${names(evictions.map(({ member }) => member))}`,
      invalidReason: `the cluster shut down ${plural(violations.length, 'running member')} that could reach a majority`,
    },
  );
}

/**
 * Returns the last time (ns) before `until` at which the cluster had recovered from an earlier fault: the fault had
 * been over for the detection bound, and no running member was suspected. Nothing before that time can have caused a
 * decision at `until`.
 */
function lastRecoveryBefore(context: CheckContext, { name, bounds }: CheckedChannel, until: number): number {
  const { timeline, facts } = context;
  const views = facts.views.get(name);
  if (views === undefined || views.logs.length === 0 || bounds.detectionMs === undefined) return 0;
  const detectionNs = bounds.detectionMs * 1e6;
  const isSuspected = (time: number): boolean =>
    views.suspicionPeriods().some(({ log, first, end }) => {
      const isOpen = first.time <= time && (end?.time ?? Infinity) > time;
      return isOpen && timeline.upThroughout(log.subject, first.time, time);
    });
  const recoveryTimes = timeline.faults
    .map((fault) => fault.until + detectionNs)
    .filter((time) => time < until && !isSuspected(time));
  return Math.max(0, ...recoveryTimes);
}

/**
 * Returns the time just before the decision that evicted a member at `time`. One decision's victims exit one after
 * another, so this is just before the first eviction since the latest fault began. Earlier evictions belong to another
 * decision.
 */
function decidedAt(time: number, evictions: readonly MemberLine[], { faults }: Timeline): number {
  const since = Math.max(0, ...faults.map(({ from }) => from).filter((from) => from < time));
  return Math.min(...evictions.map((line) => line.time).filter((evictedAt) => evictedAt >= since)) - 1;
}

/**
 * Returns the times of the eviction decisions for which any victim's log matches `pattern`. Decisions before the first
 * fault are excluded: nothing justifies them.
 */
function decisionsMatching(pattern: RegExp, evictions: readonly MemberLine[], timeline: Timeline): readonly number[] {
  return evictions
    .filter(({ reason }) => pattern.test(parseExitReason(reason).detail))
    .map(({ time }) => decidedAt(time, evictions, timeline))
    .filter((time) => timeline.faults.some(({ from }) => from < time));
}
