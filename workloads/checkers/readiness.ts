/**
 * Checks `readiness`: every process that a deployment started, and that runs at the end, has become ready. One that does not blocks a
 * rollout. A member is ready once it has joined, so the property has the fault model and the time bound of convergence.
 */
import type { CheckContext, Checker } from '../../harness/facts/checker.ts';
import { upAtEnd } from '../../harness/facts/timeline.ts';
import type { CheckedChannel } from '../../harness/model/channel-claims.ts';
import type { PropertyResult } from '../../harness/model/verdict.ts';
import { formatDuration, formatTimestamp, names, plural } from '../../harness/util/format.ts';
import { claimOf, concludeInModel, faultFreeSince, whyIncomplete } from './claims.ts';

const MS = 1e6;

export function createReadinessChecker(context: CheckContext): Checker {
  const memberships = context.channels.filter(({ role }) => role === 'membership');
  return { end: () => memberships.flatMap((channel) => checkReadiness(context, channel)) };
}

function checkReadiness(context: CheckContext, channel: CheckedChannel): readonly PropertyResult[] {
  const { timeline } = context;
  const claimed = claimOf(context, channel, 'convergence');
  const up = upAtEnd(timeline);
  const deployed = [...timeline.uptimes].flatMap(([member, uptimes]) =>
    uptimes
      .filter(({ isDeployed }) => isDeployed === true)
      .map((uptime) => ({ ...uptime, member, isLast: uptime === uptimes.at(-1) })),
  );
  const readyMs = deployed.flatMap(({ from, readyAt }) => (readyAt === undefined ? [] : [(readyAt - from) / MS]));
  // The only member that runs has nobody to join.
  const allUnready = deployed.filter(
    ({ member, isLast, readyAt }) => isLast && readyAt === undefined && up.has(member) && up.size > 1,
  );
  if (claimed === undefined || readyMs.length + allUnready.length === 0) return [];
  // Without any status, nothing shows whether a member has joined.
  if (readyMs.length === 0 && context.facts.detectors.get(channel.name)?.isObserved !== true) return [];
  const { convergenceMs = Number.POSITIVE_INFINITY } = channel.bounds;
  return concludeInModel(context, { ...claimed, property: 'readiness' }, (exemptions) => {
    const unready = allUnready.filter(({ member }) => !exemptions.covers([member], timeline.lastTime));
    const since = Math.max(faultFreeSince(context), exemptions.endFor(unready.map(({ member }) => member)));
    const waitedMs = (timeline.lastTime - since) / MS;
    const [first] = unready;
    const isOverdue = first !== undefined && waitedMs > convergenceMs;
    const unreadyText = `${names(unready.map(({ member }) => member))} never became ready`;
    const slowestMs = readyMs.reduce((max, ms) => Math.max(max, ms), 0);
    const witness = first && {
      summary: `${first.member} started at ${formatTimestamp(first.from)}, and was not ready when the run ended at ${formatTimestamp(timeline.lastTime)}.`,
      lines: [{ type: 'member', time: first.from, member: first.member, life: first.life, event: 'up' }],
    };
    return {
      checked: since === Infinity && exemptions.list.length > 0 ? 0 : readyMs.length + unready.length,
      violations: isOverdue ? unready.length : 0,
      isLate: true,
      witness: isOverdue ? witness : undefined,
      missing: whyIncomplete(context) ?? (first && `${unreadyText}, and the run ended before the bound`),
      validReason: `${plural(readyMs.length, 'start')} became ready; max ${formatDuration(slowestMs)}`,
      invalidReason: `${unreadyText}, ${formatDuration(waitedMs)} after the last fault; bound: ${formatDuration(convergenceMs)}`,
      details: { slowestMs },
    };
  });
}
