/**
 * Checks `failover`: after the owner of a shard crashes, every member that stays up sees a new owner within the bound.
 * As with detection, other faults widen or restart the bound, and a crash that ends before the deadline is checked only
 * if all saw a failover.
 *
 * Also checks `needless-failover`: unless an operator asks for it, no member replaces a running owner that most owners
 * can reach. A sole owner always reaches itself, so it takes most members to reach it.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { type Crash, crashesOf, uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine, ObserveLine } from '../../../domain/model/history.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { operatorStepOf } from '../../../nemesis/registry.ts';
import { formatDuration, formatTimestamp, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { BoundClock, wideningOf } from '../common/bound-clock.ts';
import { claimOf, conclude, concludeInModel, type Findings, whyIncomplete } from '../common/claims.ts';
import { excessImpairments } from '../common/excess-copies.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { formByMember } from '../common/forms.ts';
import { connectivityOf, falsePositiveScaleMs, observedImpairments, withoutWallClocks } from '../common/mild-faults.ts';
import { FaultEpisodes } from '../common/time-bounds.ts';
import { describeWallClockErrors } from '../common/wall-clock-errors.ts';

type RoleOwnerLine = Extract<ObserveLine, { kind: 'owner' }>;

export function createFailoverChecker(context: CheckContext): Checker {
  const ownerLines: RoleOwnerLine[] = [];
  return {
    lineKinds: ['owner'],
    line(line: HistoryLine) {
      if (line.type === 'observe' && line.kind === 'owner') ownerLines.push(line);
    },
    end: () =>
      context.channels.flatMap((channel) => {
        const owners = ownerLines.filter((line) => line.channel === channel.name);
        return [...checkFailover(context, channel, owners), ...checkNeedlessFailover(context, channel, owners)];
      }),
  };
}

function checkFailover(
  context: CheckContext,
  channel: CheckedChannel,
  owners: RoleOwnerLine[],
): readonly PropertyResult[] {
  const claimed = claimOf(context, channel, 'failover');
  const { failoverMs } = channel.bounds;
  if (claimed === undefined || failoverMs === undefined) return [];
  return concludeInModel(context, claimed, (exemptions) => findMissedFailovers(context, channel, owners, exemptions));
}

/** Finds failovers that missed their bound, outside the exemptions. */
function findMissedFailovers(
  context: CheckContext,
  channel: CheckedChannel,
  owners: readonly RoleOwnerLine[],
  exemptions: Exemptions,
): Findings {
  const { timeline } = context;
  const episodes = new FaultEpisodes(context, channel);
  let longestMs = 0;
  const widening = wideningOf(context.conditions, channel, 'failover', 'failoverMs');
  const shards = new Set(owners.map(({ part: shard }) => shard));
  const ownerAt = (observer: string, shard: string, time: number): RoleOwnerLine | undefined =>
    owners.findLast((line) => line.member === observer && line.part === shard && line.time <= time);
  const violations = new Violations();
  let checked = 0;
  let hasUncheckedCases = false;
  /** Returns the views that listed the crashed member as an owner, and whether each has another one at `time`. */
  const viewsOf = (crash: Crash, time: number) =>
    [...shards].flatMap((shard) =>
      [...timeline.uptimes.keys()].flatMap((observer) => {
        const before = ownerAt(observer, shard, crash.at);
        if (before?.owner !== crash.member || !timeline.upThroughout(observer, crash.at, time)) return [];
        return { before, isReplaced: ownerAt(observer, shard, time)?.owner !== crash.member };
      }),
    );
  const addMiss = (crash: Crash, before: RoleOwnerLine, deadline: number, stall: string | undefined): void => {
    const { member: observer, part: shard } = before;
    const hasSuccessor = [...timeline.uptimes.keys()].some(
      (member) =>
        member !== crash.member &&
        timeline.upThroughout(member, deadline, deadline) &&
        ownerAt(member, shard, deadline)?.owner === member,
    );
    violations.add(
      hasSuccessor ? 'stale-owner' : 'no-takeover',
      () =>
        `${crash.member} went down at ${formatTimestamp(crash.at)}; at ${formatTimestamp(deadline)} ${observer} still listed it as the owner of ${shard}.` +
        describeWallClockErrors(context.plan, crash.at, deadline),
      () => [
        { type: 'member', time: crash.at, member: crash.member, life: crash.life, event: 'down' },
        before as unknown as Data,
        // The observer's stale view at the deadline.
        { ...(before as unknown as { readonly [key: string]: Data }), time: deadline },
      ],
      undefined,
      stall,
    );
  };
  const clocks = new Map<string, BoundClock>();
  for (const crash of crashesOf(timeline)) {
    const exempt = exemptions.of(crash.member);
    const clock = clocks.getOrInsertComputed(
      crash.member,
      () => new BoundClock(withoutWallClocks(observedImpairments(context, crash.member)), widening, exempt),
    );
    const { failoverMs = 0 } = episodes.boundsAt(crash.at);
    longestMs = Math.max(longestMs, failoverMs);
    const { start, deadline } = clock.windowFrom(crash.at, failoverMs);
    const time = Math.min(deadline, crash.until, timeline.lastTime);
    const views = viewsOf(crash, time).filter(
      ({ before }) =>
        !exemptions.covers([before.member], start, time) || exemptions.covers([crash.member], start, time),
    );
    const stale = views.filter(({ isReplaced }) => !isReplaced);
    hasUncheckedCases ||= views.length > 0 && crash.isMaintenance !== true;
    const isExempt = exempt.some(([from, until]) => from < time && time <= until);
    if (time < deadline && (stale.length > 0 || isExempt)) continue;
    checked += views.length;
    for (const { before } of stale) {
      const replaced = owners.find(
        ({ member, part, owner, time }) =>
          member === before.member && part === before.part && owner !== crash.member && time > deadline,
      );
      const observerEnd = uptimeAt(timeline, before.member, deadline)?.until ?? Infinity;
      const until = Math.min(replaced?.time ?? Infinity, crash.until, observerEnd, timeline.lastTime);
      addMiss(crash, before, deadline, clock.explainMiss(timeline.delays, crash.at, until, failoverMs));
    }
  }
  const within = `within ${formatDuration(longestMs)}`;
  return {
    checked,
    ...violations.findings,
    isLate: true,
    hasUncheckedCases,
    inapplicable:
      checked > 0 || shards.size === 0 || whyIncomplete(context) !== undefined
        ? undefined
        : `no shard owner was down for the failover bound (${formatDuration(longestMs || (channel.bounds.failoverMs ?? 0))}) without other faults`,
    missing: shards.size === 0 ? 'no member reported shard ownership' : whyIncomplete(context),
    validReason: `every crashed shard owner was replaced ${within} (${plural(checked, 'view')})`,
    invalidReason: `${violations.count} of ${plural(checked, 'view')} showed no failover ${within}`,
  };
}

const describeExemptFailovers = (count: number): string =>
  count === 0
    ? ''
    : `; ${plural(count, 'member')} lost a shard to a failover while running, during or soon after a fault`;

function checkNeedlessFailover(
  context: CheckContext,
  channel: CheckedChannel,
  owners: RoleOwnerLine[],
): PropertyResult[] {
  const claimed = claimOf(context, channel, 'needless-failover');
  const { failoverMs } = channel.bounds;
  if (claimed === undefined || failoverMs === undefined) return [];
  const { timeline } = context;
  const episodes = new FaultEpisodes(context, channel);
  const violations = new Violations();
  const areConnected = connectivityOf(context, falsePositiveScaleMs(channel, failoverMs));
  /** Counts running owners that were replaced shortly after being unreachable. */
  let exempt = 0;
  /** For each shard, the last member that reported owning it. */
  const ownerByShard = new Map<string, string>();
  /** Whether this is the member's first report since it restarted, which reflects only its stale persisted state. */
  const isFirstSinceBoot = ({ member, part: shard, time }: RoleOwnerLine): boolean => {
    const uptime = uptimeAt(timeline, member, time);
    const isSameBoot = (line: RoleOwnerLine): boolean => uptimeAt(timeline, member, line.time) === uptime;
    return !owners.some(
      (line) => line.member === member && line.part === shard && line.time < time && isSameBoot(line),
    );
  };
  // The time before the first members were up is no outage: the run begins with a healthy cluster.
  const founders = context.plan.members.filter(({ startAtMs }) => startAtMs === 0);
  const formedAt = Math.max(0, ...founders.map(({ name }) => timeline.uptimes.get(name)?.[0]?.from ?? 0));
  const operatorActions = context.plan.faults.filter((fault) => operatorStepOf(fault) !== undefined);
  const wasPromoted = (owner: string, from: number, until: number): boolean =>
    operatorActions.some(
      (action) =>
        targetsOf(action).includes(owner) && action.atMs * NS_PER_MS <= until && action.untilMs * NS_PER_MS >= from,
    );
  // A member that is down still counts towards a quorum.
  const membersAt = (time: number): string[] =>
    [...timeline.uptimes].flatMap(([member, [first]]) => (first !== undefined && first.from <= time ? member : []));
  for (const line of owners.filter(({ member, owner }) => member === owner)) {
    const before = ownerByShard.get(line.part);
    if (before !== undefined && isFirstSinceBoot(line)) continue;
    const servers = [...new Set(ownerByShard.values())];
    ownerByShard.set(line.part, line.owner);
    if (before === undefined || before === line.owner) continue;
    // The earliest time at which the cause of this failover may have begun.
    const since = Math.max(
      formedAt,
      episodes.earliestCause(line.time, (bounds) => bounds.failoverMs ?? failoverMs),
    );
    const hasSoleOwner = servers.length === 1;
    const voters = hasSoleOwner ? membersAt(line.time) : servers;
    const reaching = voters.filter((voter) => areConnected(before, voter, since, line.time));
    if (wasPromoted(line.owner, since, line.time)) continue;
    const isByzantine =
      [before, line.owner].some((member) => copiedMembers(context.plan).has(member)) ||
      excessImpairments(context).some(({ from, until }) => from <= line.time && since <= until);
    if (isByzantine || 2 * reaching.length <= voters.length) {
      if (uptimeAt(timeline, before, line.time) !== undefined) exempt++;
      continue;
    }
    violations.addAt(
      formByMember(context, before, line.time),
      {
        members: [before, line.owner],
        time: line.time,
        stall: timeline.delays.explainEvent(since, line.time, failoverMs),
      },
      () =>
        `At ${formatTimestamp(line.time)} ${line.owner} had taken over ${line.part} from ${before}, which was up and which ` +
        `${reaching.length} of the ${voters.length} ${hasSoleOwner ? 'members' : 'shard owners'} could reach throughout.`,
      () => [line as unknown as Data],
    );
  }
  const result = conclude(claimed, {
    checked: ownerByShard.size,
    ...violations.findings,
    isLate: true,
    missing: ownerByShard.size === 0 ? 'no member reported shard ownership' : whyIncomplete(context),
    validReason: `no failover from a running member that a majority could reach throughout${describeExemptFailovers(exempt)}`,
    invalidReason: `${plural(violations.count, 'failover')} from a running member that a majority could reach throughout`,
  });
  return [result];
}
