/**
 * Checks `readiness`: every process that a deployment started, and that runs at the end, is ready then. One that is not
 * blocks a rollout. A member is ready once it has joined, so the property has the fault model and the time bound of
 * convergence. If members lost their readiness while the cluster cannot serve clients, those of `final-availability`
 * apply as well.
 */

import type { CheckContext, Checker, CountedAmount } from '../../../domain/facts/checker.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { addedBy, isPermanent } from '../../../nemesis/registry.ts';
import { formatDuration, formatTimestamp, names, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { explainWrongState } from '../common/bound-clock.ts';
import { claimOf, concludeInModel, faultFreeSince, whyIncomplete } from '../common/claims.ts';
import { recoveryTimes, whyOutageIsAllowed } from './recovery.ts';

export function createReadinessChecker(context: CheckContext): Checker {
  const memberships = context.channels.filter(({ role }) => role === 'membership');
  return {
    end: () => memberships.flatMap((channel) => checkReadiness(context, channel)),
    amounts: () => countUnready(context),
  };
}

function countUnready(context: CheckContext): CountedAmount[] {
  const { plan, timeline, facts } = context;
  if (whyIncomplete(context) !== undefined) return [['unready_members', 0, 0]];
  const removed = plan.faults.filter(isPermanent).flatMap(targetsOf);
  const absent = new Set([
    ...removed,
    ...copiedMembers(plan),
    ...nonCoreMembers(plan),
    ...addedBy(plan.skipped ?? []).keys(),
  ]);
  const expected = plan.members.filter(({ name }) => !absent.has(name));
  const up = upAtEnd(timeline);
  const showsReadiness = up.size > 1 && [...facts.detectors.values()].some(({ isObserved }) => isObserved);
  const unready = expected.filter(({ name }) => {
    const { isDeployed, readyAt, unreadySince } = timeline.uptimes.get(name)?.at(-1) ?? {};
    return (
      !up.has(name) ||
      timeline.silences.has(name) ||
      (showsReadiness && isDeployed && (readyAt === undefined || unreadySince !== undefined))
    );
  });
  return expected.length === 0 ? [] : [['unready_members', unready.length, expected.length]];
}

function checkReadiness(context: CheckContext, channel: CheckedChannel): readonly PropertyResult[] {
  const { timeline } = context;
  const claimed = claimOf(context, channel, 'convergence');
  const up = upAtEnd(timeline);
  const deployed = [...timeline.uptimes].flatMap(([member, uptimes]) =>
    uptimes
      .filter(({ isDeployed }) => isDeployed === true && !copiedMembers(context.plan).has(member))
      .map((uptime) => ({ ...uptime, member, isLast: uptime === uptimes.at(-1) })),
  );
  const readyMs = deployed.flatMap(({ from, readyAt }) =>
    readyAt === undefined ? [] : [(readyAt - from) / NS_PER_MS],
  );
  const correct = context.facts.correctAtEnd(channel.name);
  // The only member that runs has nobody to join.
  const allUnready = deployed
    .filter(({ member, isLast }) => isLast && up.has(member) && up.size > 1)
    .filter(
      ({ member, readyAt, unreadySince }) =>
        readyAt === undefined || (unreadySince !== undefined && correct.has(member) && correct.size > 1),
    );
  const hasOutage = [...correct.keys()].some((member) => context.facts.serving.unavailableSince(member) !== undefined);
  if (claimed === undefined || readyMs.length + allUnready.length === 0) return [];
  // Without any status, nothing shows whether a member has joined.
  if (readyMs.length === 0 && context.facts.detectors.get(channel.name)?.isObserved !== true) return [];
  const { convergenceMs = Number.POSITIVE_INFINITY } = channel.bounds;
  return concludeInModel(context, { ...claimed, property: 'readiness' }, (exemptions) => {
    const inModel = [...up.keys()].filter((member) => !exemptions.covers([member], timeline.lastTime));
    // A member has nobody to join if all others are exempt.
    const unready = allUnready.filter(({ member }) => inModel.includes(member) && inModel.length > 1);
    const since = Math.max(faultFreeSince(context), exemptions.endFor(unready.map(({ member }) => member)));
    const waitedMs = (timeline.lastTime - since) / NS_PER_MS;
    const [first] = unready;
    const neverReady = unready.filter(({ readyAt }) => readyAt === undefined);
    const isDueToOutage = hasOutage && neverReady.length === 0;
    const boundMs = Math.max(convergenceMs, isDueToOutage ? recoveryTimes(context, channel).boundMs : 0);
    const whyAllowed = isDueToOutage ? whyOutageIsAllowed(context, channel) : undefined;
    const isOverdue = first !== undefined && waitedMs > boundMs && whyAllowed === undefined;
    const what =
      neverReady.length === unready.length
        ? 'never became'
        : `did not ${neverReady.length > 0 ? 'become or ' : ''}stay`;
    const unreadyText = `${names(unready.map(({ member }) => member))} ${what} ready`;
    const slowestMs = readyMs.reduce((max, ms) => Math.max(max, ms), 0);
    const forms = groupByForm(
      isOverdue ? unready : [],
      ({ readyAt }) => (readyAt === undefined ? 'never' : 'lost'),
      ({ member, from, life, unreadySince }) => {
        const lostText = unreadySince === undefined ? '' : `, lost its readiness at ${formatTimestamp(unreadySince)}`;
        return {
          summary: `${member} started at ${formatTimestamp(from)}${lostText}, and was not ready when the run ended at ${formatTimestamp(timeline.lastTime)}.`,
          lines: [{ type: 'member', time: from, member, life, event: 'up' }],
        };
      },
      ({ unreadySince: wrongSince = since }) =>
        explainWrongState(timeline.delays, { since, wrongSince, until: timeline.lastTime }, boundMs),
    );
    const whyUndecided = first && `${unreadyText}, and ${whyAllowed ?? 'the run ended before the bound'}`;
    return {
      checked: since === Infinity && exemptions.list.length > 0 ? 0 : readyMs.length + neverReady.length,
      violations: isOverdue ? unready.length : 0,
      isLate: true,
      witness: forms[0]?.witness,
      forms,
      missing: whyIncomplete(context) ?? (isOverdue ? undefined : whyUndecided),
      validReason: `${plural(readyMs.length, 'start')} became ready; max ${formatDuration(slowestMs)}`,
      invalidReason: `${unreadyText}, ${formatDuration(waitedMs)} after the last fault; bound: ${formatDuration(boundMs)}`,
      details: { slowestMs },
    };
  });
}
