/**
 * Checks `responsiveness`: at the end of the run, no process of a real system has run for longer than the bound without
 * responding to the adapter. A member may wait for its peers first, so the bound begins when the faults have ended, and
 * needs a running majority.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import type { Silence } from '../../../domain/facts/timeline/silences.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import { type CheckedChannel, responseBoundMs } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { whyTooFewRun } from '../../../domain/model/plans/groups.ts';
import { nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import type { PropertyResult, Witness } from '../../../domain/model/verdict.ts';
import { formatDuration, formatTimestamp, names, plural } from '../../../util/format.ts';
import { conclude, declaredClaim, exemptionsOf, whyIncomplete } from '../common/claims.ts';
import { Exemptions, NO_EXEMPTIONS } from '../common/exemptions.ts';
import { lastErrors, lastState } from '../common/forms.ts';

type SilentMember = Silence & { readonly member: string };

export function createResponsivenessChecker(context: CheckContext): Checker {
  const system = context.channels.find(({ isSystem }) => isSystem);
  return { end: () => (system && context.facts.hasProcessLines ? [check(context, system)] : []) };
}

function check(context: CheckContext, channel: CheckedChannel): PropertyResult {
  const { plan, timeline } = context;
  const { finalAt = 0 } = timeline;
  const [up, nonCore] = [upAtEnd(timeline), nonCoreMembers(plan)];
  for (const member of copiedMembers(plan)) if (timeline.silences.has(member)) up.delete(member);
  const silent = [...timeline.silences]
    .filter(([member]) => !copiedMembers(plan).has(member))
    .map(([member, silence]): SilentMember => ({ member, ...silence }))
    .filter(({ member, wasUp, since }) => since < finalAt && (wasUp ? up.has(member) : !nonCore.includes(member)));
  const running = new Set([...up.keys(), ...silent.map(({ member }) => member)]);
  const faultsEnd = Math.max(0, ...timeline.faults.map(({ from, until }) => (until <= finalAt ? until : from)));
  const boundMs = responseBoundMs(context);
  const overdue = silent.filter(({ since }) => finalAt - Math.max(since, faultsEnd) > boundMs * 1e6);
  const claim = declaredClaim(channel, 'convergence');
  const exemptions = new Exemptions(claim && exemptionsOf(context, channel, claim));
  const isExempt = silent.length > 0 && silent.every(({ member }) => exemptions.covers([member], finalAt));
  const hasMajority =
    whyTooFewRun(
      plan,
      plan.members.map(({ name }) => name),
      [...running],
    ) === undefined;
  const violated = hasMajority ? overdue.filter(({ member }) => isExempt || !exemptions.covers([member], finalAt)) : [];
  const forms = groupByForm(
    violated,
    ({ wasUp }) => (wasUp ? 'stopped' : 'never'),
    (first) => witnessOf(context, channel, first),
    // The bound is twice the subject's, which allows for short stalls.
    ({ since }) => timeline.stalls.explainDelay(Math.max(since, faultsEnd), finalAt, boundMs / 2),
  );
  const text = (members: readonly SilentMember[]): string =>
    `${names(members.map(({ member }) => member))} did not respond`;
  const why = hasMajority ? 'the run ended before the bound' : 'may need the members that stayed down';
  const result = conclude(
    {
      property: 'responsiveness',
      channel: channel.name,
      strength: 'guaranteed',
      rate: 0,
      exemptions: isExempt ? exemptions : NO_EXEMPTIONS,
    },
    {
      checked: running.size,
      violations: violated.length,
      isLate: forms.every(({ witness }) => witness.stall !== undefined),
      witness: forms[0]?.witness,
      forms,
      missing: whyIncomplete(context) ?? (silent.length > violated.length ? `${text(silent)}, and ${why}` : undefined),
      validReason: `${plural(running.size, 'running member')} responded at the end`,
      invalidReason: `${text(violated)} within ${formatDuration(boundMs)} of the last fault or start`,
    },
  );
  // Like no-crash, it is about the run, and alone does not make a subject valid.
  return { ...result, channel: undefined };
}

function witnessOf(context: CheckContext, channel: CheckedChannel, silent: SilentMember): Witness {
  const { member, life, since, wasUp } = silent;
  const isRestart = (context.timeline.actualUptimes.get(member)?.length ?? 0) > 0;
  const [from, until] = [formatTimestamp(since), formatTimestamp(context.timeline.finalAt ?? 0)];
  const what = wasUp
    ? `stopped responding at ${from}. Its process still ran at ${until}, and had not recovered`
    : `was ${isRestart ? 'restarted' : 'started'} at ${from}. Its process still ran at ${until}, but had never responded`;
  return {
    summary: `${member} ${what}. ${whatPeersSaw(context, channel, silent)}`,
    lines: [
      { type: 'process', time: since, member, life, event: wasUp ? 'unresponsive' : 'start' },
      ...lastErrors(context, 'view', [member]),
      ...lastState(context, member, since),
    ],
  };
}

/**
 * Peers do not go through the adapter, so their views tell it from the service. A view that has not changed is no
 * evidence.
 */
function whatPeersSaw(
  { facts, timeline }: CheckContext,
  { name }: CheckedChannel,
  { member, since }: SilentMember,
): string {
  const entries = [...upAtEnd(timeline).keys()]
    .filter((peer) => !timeline.silences.has(peer))
    .map((peer) => {
      const log = facts.views.get(name)?.of(peer, member, (timeline.uptimes.get(peer)?.length ?? 0) - 1);
      return { peer, entry: log?.entries.findLast(({ time }) => time <= (timeline.finalAt ?? 0)) };
    });
  const inService = "so the fault is in the service or in how it is started, and not in the adapter's view()";
  const agreeing = entries.filter(({ entry }) => entry !== undefined && entry.status !== 'alive');
  // A peer that restarted since has no entry.
  if (agreeing.length > 0 && entries.every(({ entry }) => entry?.status !== 'alive'))
    return `${names(agreeing.map(({ peer }) => peer))} did not hear from it either, ${inService}.`;
  const state = facts.diagnostics.findLast((line) => line.event === 'state' && line.member === member);
  if (state?.event === 'state' && state.ports?.length === 0 && entries.length > 0)
    return `It has no open port, ${inService}.`;
  const rejoined = entries.filter(({ entry }) => entry?.status === 'alive' && entry.time >= since);
  const how = `To tell the adapter from the service, read its stacks, or replay with --break and send it the request of view(): if the response is right, fix the adapter.`;
  if (rejoined.length === 0) return how;
  return `${names(rejoined.map(({ peer }) => peer))} saw it rejoin, so only its client API or the adapter failed. ${how}`;
}
