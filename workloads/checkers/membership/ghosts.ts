/**
 * Checks that departed members and old incarnations are gone from the view of every correct, running member once the
 * system's own retention time has passed. Entries that it keeps for longer than a run waits are counted, and leave the
 * property unchecked.
 */

import type { CheckContext, Checker, CountedAmount } from '../../../domain/facts/checker.ts';
import { ghostsAt, quietSince, type RetainedGhost, tracksGhosts } from '../../../domain/facts/membership/ghosts.ts';
import { crashesOf, upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import { type CheckedChannel, MAX_RETENTION_MS } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult, Witness } from '../../../domain/model/verdict.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isPermanent, nemesisOf } from '../../../nemesis/registry.ts';
import { formatDuration, formatNumber, formatTimestamp, names, plural, truncate } from '../../../util/format.ts';
import { HOUR_MS, NS_PER_MS } from '../../../util/time-units.ts';
import {
  claimOf,
  conclude,
  concludeInModel,
  type Findings,
  NOTHING_CHECKED,
  type ResolvedClaim,
  whyIncomplete,
} from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { NO_EXEMPTIONS } from '../common/exemptions.ts';
import { earlierGhosts } from './earlier-ghosts.ts';

const PROPERTY = 'ghosts';
const WITNESS_LINES = 10;

export function createGhostsChecker(context: CheckContext): Checker {
  const channels = context.channels.filter(({ role }) => role === 'membership');
  return {
    end: () => channels.flatMap((channel) => checkGhosts(context, channel)),
    amounts: () => channels.flatMap((channel) => countGhosts(context, channel)),
  };
}

const countDeparted = ({ facts, timeline }: CheckContext, channel: CheckedChannel, time: number): number =>
  facts.entries.get(channel.name)?.source?.countDeparted(time, upAtEnd(timeline)) ?? 0;

function countGhosts(context: CheckContext, channel: CheckedChannel): CountedAmount[] {
  const { finalAt } = context.timeline;
  if (finalAt === undefined || context.facts.entries.get(channel.name)?.source === undefined) return [];
  const { length } = [...ghostsAt(context, channel, finalAt)];
  const possible = countDeparted(context, channel, finalAt) * context.facts.correctAtEnd(channel.name).size;
  // Without departures the count is still due: a view may have an entry that matches no member.
  return [['remaining_ghosts', length, Math.max(length, possible, 1)]];
}

function checkGhosts(context: CheckContext, channel: CheckedChannel): readonly PropertyResult[] {
  const { timeline, conditions, plan } = context;
  const claimed = claimOf(context, channel, PROPERTY);
  if (claimed === undefined && channel.isSystem !== true) return [];
  if (!tracksGhosts(context, channel)) {
    if (claimed === undefined || conditions.livesLost.length === 0) return [];
    const hasNoRetention = channel.isSystem !== true && channel.retentionMs === undefined;
    const inapplicable = hasNoRetention ? 'the protocol declares no retentionMs' : 'the history has no view entries';
    return [conclude(claimed, { ...NOTHING_CHECKED, inapplicable })];
  }
  const time = timeline.finalAt ?? timeline.lastTime;
  const departed = countDeparted(context, channel, time);
  const ghosts = [...ghostsAt(context, channel, time)];
  if (ghosts.length === 0 && (departed === 0 || claimed === undefined)) return [];
  // The entries of Byzantine members are ignored, so their departure is no evidence.
  const copied = copiedMembers(plan);
  if (ghosts.length === 0 && copied.size > 0 && crashesOf(timeline).every(({ member }) => copied.has(member)))
    return [];
  const claim = claimed ?? unclaimed(channel);
  const incomplete = whyIncomplete(context);
  if (incomplete !== undefined) return [conclude(claim, { ...NOTHING_CHECKED, inapplicable: incomplete })];
  return concludeInModel(context, claim, (exemptions) =>
    findOverdue(context, channel, { all: ghosts, departed, time }, exemptions),
  );
}

function findOverdue(
  context: CheckContext,
  channel: CheckedChannel,
  {
    all,
    departed,
    time: finalTime,
  }: { readonly all: readonly RetainedGhost[]; readonly departed: number; readonly time: number },
  exemptions: Exemptions,
): Findings {
  const { facts, timeline } = context;
  const running = upAtEnd(timeline);
  const observers = new Map(
    [...facts.correctAtEnd(channel.name)].filter(([name]) => !exemptions.covers([name], finalTime)),
  );
  const ghosts = all.filter(({ observer, subject = observer }) => !exemptions.covers([observer, subject], finalTime));
  const involved = [...observers.keys(), ...new Set(ghosts.flatMap(({ subject }) => subject ?? []))];
  const responses = facts.polls.get(channel.name)?.last;
  const silent = [...observers].filter(([name, life]) => responses?.get(name)?.life !== life).map(([name]) => name);
  const quietMs = Math.max(0, finalTime - Math.max(quietSince(context), exemptions.endFor(involved))) / NS_PER_MS;
  // The last report of a member that no longer responds may be out of date.
  const atEnd = ghosts.filter(({ boundMs, observer }) => quietMs > boundMs && !silent.includes(observer));
  const earlier = atEnd.length === 0 ? earlierGhosts(context, channel, exemptions) : undefined;
  const { overdue, time, elapsedMs } = earlier ?? { overdue: atEnd, time: finalTime, elapsedMs: quietMs };
  const [first] = overdue;
  const describe = (found: readonly RetainedGhost[]): string => describeGhosts(found, running, observers.size);
  const whyUnchecked = ghosts.length > 0 && `${describe(ghosts)}; ${whyNotDue(channel, ghosts, quietMs)}`;
  const whySilent = silent.length > 0 ? `no final view from ${names(silent)}` : undefined;
  const inapplicable = whyUnchecked || whySilent;
  return {
    checked: departed * observers.size,
    violations: overdue.length,
    isLate: true,
    witness: first && witnessOf(first, overdue, time),
    forms: groupByForm(
      overdue,
      (ghost) => formOf(context, ghost, running),
      (one, group) => witnessOf(one, group, time),
      ({ boundMs }) => timeline.delays.explainDelay(time - elapsedMs * NS_PER_MS, time, boundMs),
    ),
    missing: whySilent,
    inapplicable: observers.size === 0 ? 'no correct member was up at the end' : inapplicable,
    hasUncheckedCases: true,
    validReason: `${plural(departed, 'departed member or old incarnation', 'departed members or old incarnations')} gone from all ${observers.size} views`,
    invalidReason:
      first === undefined
        ? ''
        : `${describe(overdue)} ${formatDuration(elapsedMs)} after ${earlier ? 'a' : 'the last'} fault; bound: ${formatDuration(first.boundMs)}`,
    details: { departed, remaining: ghosts.length },
  };
}

/**
 * Stands in for the claim of a real system that declares no retention time, so that its remaining entries are reported.
 */
function unclaimed({ name }: CheckedChannel): ResolvedClaim {
  return { property: PROPERTY, channel: name, strength: 'guaranteed', rate: 0, exemptions: NO_EXEMPTIONS };
}

/** Returns, for example, `8 entries (n3, old n1) remain in 4 of 5 views`. */
function describeGhosts(ghosts: readonly RetainedGhost[], running: ReadonlyMap<string, number>, views: number): string {
  const labels = ghosts.map(({ id, subject }) => {
    if (subject === undefined) return `unknown ${truncate(id)}`;
    return running.has(subject) ? `old ${subject}` : subject;
  });
  const observers = new Set(ghosts.map(({ observer }) => observer)).size;
  const remain = ghosts.length === 1 ? 'remains' : 'remain';
  return `${plural(ghosts.length, 'entry', 'entries')} (${names([...new Set(labels)])}) ${remain} in ${observers} of ${views} views`;
}

/** Explains why remaining entries are no violation, and how to have them checked. */
function whyNotDue(channel: CheckedChannel, ghosts: readonly RetainedGhost[], elapsedMs: number): string {
  const { name, isSystem } = channel;
  const longest = ghosts.reduce((a, b) => (b.retentionMs > a.retentionMs ? b : a));
  const { retentionMs, boundMs, status } = longest;
  if (boundMs < Infinity)
    return `the run ended ${formatDuration(elapsedMs)} after the last fault; bound: ${formatDuration(boundMs)}`;
  const otherwise = isSystem === true ? 'use --strict' : 'set an SLO on ghost_entries';
  if (channel.retentionMs === undefined) return `the adapter has no retentionMs: declare it, or ${otherwise}`;
  if (retentionMs === Infinity) return `${name} does not remove them by itself: ${otherwise} to fail on them`;
  const setting = shorteningSetting(channel, longest);
  const shorten = setting === undefined ? '' : `--set ${channel.plan.protocol}.${setting}=10000, or `;
  return `${name} keeps ${status} members for ${formatRetention(retentionMs)}: ${shorten}${otherwise}`;
}

function formatRetention(ms: number): string {
  return ms < HOUR_MS ? formatDuration(ms) : `${formatNumber(ms / HOUR_MS)} h`;
}

/** Returns the setting that brings the retention of this entry within what a run waits for. */
function shorteningSetting({ plan, retentionMs }: CheckedChannel, ghost: RetainedGhost): string | undefined {
  return Object.entries(plan.settings)
    .filter(([key, value]) => key.endsWith('Ms') && typeof value === 'number')
    .map(([key]) => key)
    .find((key) => (retentionMs?.(ghost, { ...plan.settings, [key]: 0 }) ?? Infinity) <= MAX_RETENTION_MS);
}

function formOf(
  { plan, timeline }: CheckContext,
  { subject, step }: RetainedGhost,
  running: ReadonlyMap<string, number>,
): Form {
  if (subject === undefined) return 'unknown-member';
  if (step !== undefined) return 'evicted-member';
  const hasNewName = plan.faults.some(
    (fault) => nemesisOf(fault)?.type === 'rollout' && isPermanent(fault) && targetsOf(fault).includes(subject),
  );
  if (running.has(subject) || hasNewName) return 'old-address';
  const last = timeline.uptimes.get(subject)?.at(-1);
  return last?.leftAt !== undefined || last?.isDeliberate === true ? 'removed-member' : 'crashed-member';
}

function witnessOf(first: RetainedGhost, overdue: readonly RetainedGhost[], finalTime: number): Witness {
  const { observer, id, subject, status, step, hasLeft } = first;
  const what = subject === undefined || subject === id ? truncate(id) : `${truncate(id)} (${subject})`;
  const left = hasLeft === true && status !== 'left' ? ', although it had left the cluster' : '';
  const removed = step === undefined ? left : `, although the operator step ${step} was applied to it`;
  return {
    summary: `At ${formatTimestamp(finalTime)} ${observer} still listed ${what} as ${status}, since ${formatTimestamp(first.time)}${removed}.`,
    lines: overdue.slice(0, WITNESS_LINES).map(({ observer: member, time, id, subject, status, address }) => {
      return { type: 'observe', time, member, kind: 'entry', id, subject, status, address };
    }),
  };
}
