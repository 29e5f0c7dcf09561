/**
 * Checks `final-availability`: the cluster serves clients at the end of the run. No claim exempts it. An outage that
 * outlasts the recovery bound is a violation; it is `unknown` if the run ended sooner, or if the plan permanently
 * removed what the system needs to recover.
 */

import type { CheckContext, Checker, MaybeResult } from '../../../domain/facts/checker.ts';
import { type ResumedService, resumedAtEnd } from '../../../domain/facts/resumed-service.ts';
import { FinalReads } from '../../../domain/facts/stored-keys.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { groupByForm, mergeForms } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { withoutCopied } from '../../../domain/model/plans/copied-members.ts';
import { servingAmong } from '../../../domain/model/plans/groups.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import { formatDuration, formatTimestamp, listed, names, plural } from '../../../util/format.ts';
import { explainWrongState } from '../common/bound-clock.ts';
import { claimOf, conclude, faultFreeSince, unconditionalClaim, whyIncomplete } from '../common/claims.ts';
import { lastErrors } from '../common/forms.ts';
import { checkEarlierOutages } from './earlier-outages.ts';
import { checkFinalProbes } from './final-probes.ts';
import { recoveryTimes, whyOutageIsAllowed } from './recovery.ts';

const PROPERTY = 'final-availability';
/** A shorter outage at the end may be a single failed request, so it is not a violation. */
const MIN_OUTAGE_NS = 1e9;

/** One sign that the cluster does not serve clients at the end. */
interface Outage {
  readonly form: Form;
  readonly text: string;
  /** When it began, ns. Undefined if it was observed only once. */
  readonly since?: number;
}

export function createFinalAvailabilityChecker(context: CheckContext): Checker {
  // Only members that expose their data through the membership view are read back key by key.
  const channels = context.channels.filter(({ role }) => role === 'membership');
  const reads = new FinalReads();
  return {
    lineKinds: channels.length === 0 ? [] : ['invoke', 'ok', 'fail', 'info', 'view'],
    line(line: HistoryLine) {
      if (!('channel' in line) || channels.some(({ name }) => name === line.channel)) reads.line(line);
    },
    end: () =>
      context.channels.flatMap((channel) => {
        const atFinalReads = channels.includes(channel) ? checkChannel(context, channel, reads) : undefined;
        const atEnd = worseOf(atFinalReads, checkFinalProbes(context, channel));
        return withEarlier(atEnd, checkEarlierOutages(context, channel, atEnd)) ?? [];
      }),
  };
}

/** Keeps the forms of both, so that keys that are expected to be unreadable do not hide a member that fails. */
function worseOf(atFinalReads: MaybeResult, probed: MaybeResult): MaybeResult {
  if (atFinalReads === undefined || probed === undefined) return atFinalReads ?? probed;
  const { verdict, forms = [], reason } = atFinalReads;
  if (verdict !== 'invalid') return verdict === 'unknown' && probed.verdict !== 'invalid' ? atFinalReads : probed;
  if (probed.forms === undefined) return atFinalReads;
  if (forms.every(({ witness }) => witness.stall !== undefined)) return probed;
  if (forms.some(({ form }) => form !== 'unreadable')) return atFinalReads;
  return { ...atFinalReads, reason: `${reason}; ${probed.reason}`, forms: [...forms, ...probed.forms] };
}

function withEarlier(atEnd: MaybeResult, earlier: MaybeResult): MaybeResult {
  if (earlier === undefined || atEnd?.verdict !== 'invalid') return earlier ?? atEnd;
  const forms = mergeForms([...(atEnd.forms ?? []), ...(earlier.forms ?? [])]);
  return { ...atEnd, reason: `${atEnd.reason}; ${earlier.reason}`, forms };
}

function checkChannel(context: CheckContext, channel: CheckedChannel, reads: FinalReads): MaybeResult {
  const claimed = claimOf(context, channel, PROPERTY);
  // The verdict below covers a plan outside the fault model, which must not make the property inapplicable.
  const binding = unconditionalClaim(PROPERTY, channel);
  const { timeline, facts } = context;
  const { finalAt = 0 } = timeline;
  const running = withoutCopied(context.plan, servingAmong(context.plan, upAtEnd(timeline).keys()));
  const resumed = resumedAtEnd(context);
  const reporting = running.filter((member) => facts.serving.hasReported(member));
  const incomplete = whyIncomplete(context);
  const { boundMs, quietMs } = recoveryTimes(context, channel);
  const isOverdue = quietMs > boundMs;
  // The run does not wait for probes to succeed, so they are evidence only after the bound.
  const probes = isOverdue && reporting.length > 0 ? failingProbes(context, channel, running) : undefined;
  const outages =
    incomplete === undefined
      ? [refusals(context, reporting) ?? probes ?? unresumed(resumed), unreadableKeys(channel, reads)].filter(
          (one) => one !== undefined,
        )
      : [];
  const findings = { checked: reporting.length, violations: 0, validReason: '', invalidReason: '' };
  if (outages.length === 0) {
    if (resumed.serving.length > 0) {
      const checked = resumed.serving.length;
      const validReason = `${plural(checked, 'correct member')} served probes again after the heal`;
      return conclude(binding, { ...findings, checked, validReason, missing: incomplete });
    }
    if (claimed === undefined) return undefined;
    const validReason = `${plural(reporting.length, 'member')} reported at the end that they could serve clients`;
    const inapplicable =
      incomplete === undefined && reporting.length === 0 ? 'no running member reports its availability' : undefined;
    return conclude(binding, { ...findings, validReason, inapplicable, missing: incomplete });
  }
  const found = `${formatDuration(quietMs)} after the last fault, ${listed(outages.map(({ text }) => text))}`;
  const bound = `bound: ${formatDuration(boundMs)}`;
  const whyLost = whyOutageIsAllowed(context, channel);
  const failed = { ...findings, checked: Math.max(1, reporting.length) };
  if (whyLost !== undefined)
    return conclude(binding, { ...failed, missing: `${found}; the plan may rule out a recovery: ${whyLost}` });
  const hasLasted = outages.some(({ since }) => since === undefined || finalAt - since >= MIN_OUTAGE_NS);
  if (!isOverdue || !hasLasted)
    return conclude(binding, { ...failed, missing: `${found}, but the run ended too soon to tell; ${bound}` });
  const since = Math.min(...outages.map((outage) => outage.since ?? finalAt));
  const summary = `The outage began by ${formatTimestamp(since)} and lasted until the final reads at ${formatTimestamp(finalAt)}.`;
  const lines = [{ type: 'phase', time: finalAt, phase: 'final' }, ...lastErrors(context, 'operate', running)];
  return conclude(binding, {
    ...failed,
    violations: 1,
    isLate: true,
    invalidReason: `${found}; ${bound}`,
    witness: { summary, lines },
    forms: groupByForm(
      outages,
      ({ form }) => form,
      ({ text }) => ({ summary: `At ${formatTimestamp(finalAt)}, ${text}.`, lines }),
      ({ since: wrongSince = finalAt }) =>
        explainWrongState(timeline.delays, { since: faultFreeSince(context), wrongSince, until: finalAt }, boundMs),
    ),
  });
}

const formOf = (affected: readonly string[], members: readonly string[]): Form =>
  affected.length < members.length ? 'partial-outage' : 'full-outage';

function refusals({ facts, timeline }: CheckContext, members: readonly string[]): Outage | undefined {
  const sinceOf = (member: string): number => facts.serving.unavailableSince(member) ?? Number.POSITIVE_INFINITY;
  // Members may refuse clients while the cluster shuts down.
  const refusing = members.filter((member) => sinceOf(member) <= (timeline.finalAt ?? 0));
  if (refusing.length === 0) return undefined;
  return {
    form: formOf(refusing, members),
    text: `${names(refusing)} could not serve clients`,
    since: Math.min(...refusing.map(sinceOf)),
  };
}

function failingProbes(
  { facts, timeline }: CheckContext,
  channel: CheckedChannel,
  members: readonly string[],
): Outage | undefined {
  const { finalAt = 0 } = timeline;
  const last = new Map(facts.probes.map((line) => [`${line.channel} ${line.member} ${line.f} ${line.key}`, line]));
  const failing = [...last.values()].filter(
    (line) =>
      line.channel === channel.name && !line.served && line.from <= finalAt - MIN_OUTAGE_NS && line.until >= finalAt,
  );
  const affected = members.filter((member) => failing.some((line) => line.member === member));
  if (affected.length === 0) return undefined;
  return {
    form: formOf(affected, members),
    text: `probes through ${names(affected)} failed`,
    since: Math.min(...failing.map(({ from }) => from)),
  };
}

function unresumed({ serving, unserved }: ResumedService): Outage | undefined {
  if (unserved.length === 0) return undefined;
  const byMembers = Map.groupBy(unserved, ({ members }) => names(members));
  return {
    form: serving.length > 0 ? 'partial-outage' : 'full-outage',
    text: listed(
      [...byMembers].map(([members, kinds]) => `${listed(kinds.map(({ f }) => `${f}s`))} through ${members} failed`),
    ),
    since: Math.min(...unserved.map(({ since }) => since)),
  };
}

function unreadableKeys({ words }: CheckedChannel, { unreadable: keys }: FinalReads): Outage | undefined {
  if (keys.length === 0) return undefined;
  return {
    form: 'unreadable',
    text: `${plural(keys.length, words?.data?.item ?? 'key')} could not be read (${names(keys)})`,
  };
}
