/**
 * Tests the residue (fraction of missed deliveries) of broadcasts against the claimed rate. delivery.ts has the method.
 */

import type { BroadcastLog } from '../../../domain/facts/broadcasts.ts';
import type { CheckContext, MaybeResult } from '../../../domain/facts/checker.ts';
import { reconnectMs, recoveredAt } from '../../../domain/facts/final-broadcasts.ts';
import { FAIL } from '../../../domain/facts/operations.ts';
import { mergeIntervals, overlaps } from '../../../domain/facts/timeline/intervals.ts';
import type { Stalls } from '../../../domain/facts/timeline/stalls.ts';
import { channelOf } from '../../../domain/facts/traffic.ts';
import { explainedBy } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { withoutCopied } from '../../../domain/model/plans/copied-members.ts';
import { nonServingOf } from '../../../domain/model/plans/groups.ts';
import { lengthHint } from '../../../domain/model/plans/steps.ts';
import type { PropertyResult, Witness } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { hitsColdStart } from '../../../nemesis/discovery.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatDuration, formatTimestamp, names, percent, plural } from '../../../util/format.ts';
import type { Findings, ResolvedClaim } from '../common/claims.ts';
import { claimOf, conclude, whyIncomplete, whyNeverStarted, whyNotPlanned } from '../common/claims.ts';
import { boundBefore, boundUntilDeadline } from '../common/earlier-bounds.ts';
import { excessImpairments } from '../common/excess-copies.ts';
import { NO_EXEMPTIONS } from '../common/exemptions.ts';
import type { Intervals } from '../common/fault-free-intervals.ts';
import { disturbances } from '../common/fault-free-intervals.ts';
import { isMild, observedImpairments, severeIntervals, spansOf } from '../common/mild-faults.ts';
import { withError } from '../common/rejections.ts';
import { chernoffBound } from '../common/tail-bound.ts';
import { lateDeliveries } from './late-deliveries.ts';

/** Maximum probability of flagging a correct protocol, per sample. Half of it is spent on the per-member tests. */
const ALPHA = 1e-9;
/** A p-value below this, but above `ALPHA`, neither supports nor disproves the claim: the verdict is `unknown`. */
const INCONCLUSIVE_P = 0.01;
/** A test that allows for a larger residue could hardly fail. */
const MAX_TESTED_RATE = 0.5;
/** How long a broadcast depends on single messages, before enough members have it. */
const SPREAD_NS = 1e9;
/** A real system's broadcast is no longer on its way after this many times its slowest delivery, or after `minNs`. */
const IN_FLIGHT = { factor: 10, minNs: 2e9 } as const;

export function checkCoverage(context: CheckContext, channel: CheckedChannel, log: BroadcastLog): MaybeResult {
  const claimed = claimOf(context, channel, 'coverage');
  if (claimed === undefined) return undefined;
  const stalls = context.timeline.delays;
  const result = testCoverage(context, channel, log, claimed, undefined);
  if (result.verdict !== 'invalid' || stalls.long.length === 0) return result;
  // Stalls explain the violation unless the broadcasts that they did not disturb show it too.
  const withoutStalled = testCoverage(context, channel, log, claimed, stalls);
  if (withoutStalled.verdict === 'invalid') return withoutStalled;
  return { ...result, isLate: true, forms: explainedBy(stalls.text, result.forms ?? []) };
}

/** Leaves out the broadcasts that `stalls` may have disturbed. */
function testCoverage(
  context: CheckContext,
  channel: CheckedChannel,
  log: BroadcastLog,
  claimed: ResolvedClaim,
  stalls: Stalls | undefined,
): PropertyResult {
  const load = testLoad(context, channel, log, claimed.rate, stalls);
  const final = testFinalBroadcasts(context, channel, claimed.rate, stalls);
  const isExempt = claimed.exemptions.ofAny.some(([, until]) => until > (context.timeline.finalAt ?? 0));
  if (final === undefined || isExempt) return conclude(claimed, load);
  // The final broadcasts do not overrule what the load showed within the fault model.
  const isLoadSuspect = claimed.exemptions.list.length === 0 && load.checked > 0 && !passes(load);
  const isLoadDecisive = isLoadSuspect && (load.violations > 0 || final.violations === 0);
  return conclude({ ...claimed, exemptions: NO_EXEMPTIONS }, isLoadDecisive ? load : final);
}

const passes = ({ checked, violations, missing }: Findings): boolean =>
  checked > 0 && violations === 0 && missing === undefined;

/** While members may still be recovering from the faults, broadcasts can support the claim, but not violate it. */
function testFinalBroadcasts(
  context: CheckContext,
  channel: CheckedChannel,
  claimedRate: number,
  stalls: Stalls | undefined,
): Findings | undefined {
  const log = context.facts.finalBroadcasts.logs.get(channel.name);
  if (log === undefined) return undefined;
  const test = (disturbed: Intervals): Findings =>
    testSample(context, channel, log, takeSample(context, channel, log, disturbed, stalls), { claimedRate });
  const faults = disturbances(context.plan, context.timeline, context.conditions.schedulingMs);
  const all = test(faults);
  const recovered = test([...faults, [0, recoveredAt(context.timeline, channel)]]);
  if (all.checked === 0) return undefined;
  return recovered.violations === 0 && passes(all) ? all : recovered;
}

function testLoad(
  context: CheckContext,
  channel: CheckedChannel,
  log: BroadcastLog,
  claimedRate: number,
  stalls: Stalls | undefined,
): Findings {
  const { plan, timeline, conditions } = context;
  const test = (disturbed: Intervals, allowance?: number): Findings =>
    testSample(context, channel, log, takeSample(context, channel, log, disturbed, stalls), {
      claimedRate,
      allowance,
    });
  const byzantine = excessImpairments(context).map(({ from, until }) => [from, until] as const);
  const faultFree = test([...disturbances(plan, timeline, conditions.schedulingMs), ...byzantine]);
  const faults = observedImpairments(context, undefined, conditions.schedulingMs);
  const { deliveryMs = 0 } = channel.bounds;
  const mild = spansOf(faults).filter(({ effects }) => isMild(effects, deliveryMs));
  if (mild.length === 0 || faultFree.violations > 0) return faultFree;
  // A delivery may depend on a message at every hop. A duplicate counts like a loss, because it can stop a rumor early.
  const rates = mild.map(({ effects }) =>
    effects.reduce((sum, { lossRate = 0, duplicateRate = 0 }) => sum + lossRate + duplicateRate, 0),
  );
  const allowance = 1 - (1 - Math.min(1, Math.max(...rates))) ** (conditions.n - 1);
  if (claimedRate + allowance > MAX_TESTED_RATE) return faultFree;
  const underMild = test(severeIntervals(faults, deliveryMs), allowance);
  return underMild.violations > 0 || faultFree.checked === 0 ? underMild : faultFree;
}

/** `allowance` is the residue that mild faults may add. It is undefined for a sample without faults. */
function testSample(
  context: CheckContext,
  channel: CheckedChannel,
  log: BroadcastLog,
  sample: CoverageSample,
  { claimedRate, allowance }: { readonly claimedRate: number; readonly allowance?: number | undefined },
): Findings {
  const rate = claimedRate + (allowance ?? 0);
  const { checked, missed, receivers } = sample;
  const pairs = checked * receivers;
  const residue = pairs === 0 ? 0 : missed / pairs;
  const effectiveSamples = checked / Math.max(1, sample.overlap);
  const pValue = Math.min(chernoffBound(residue, rate, effectiveSamples), markovBound(residue, rate));
  const outlier = findOutlierMember(sample, rate);
  const isViolated = checked > 0 && (pValue < ALPHA / 2 || outlier !== undefined);
  const disturbedResidue = sample.disturbedPairs === 0 ? 0 : sample.disturbedMissed / sample.disturbedPairs;
  const missingData =
    whyIncomplete(context) ??
    whyNeverStarted(context) ??
    whyNoTraffic(context, channel.name) ??
    (log.roster.length > 1 && context.facts.peers?.isKnown === false
      ? 'no member reported its membership view'
      : undefined) ??
    (log.unmatchedCount > 0
      ? `the response to ${plural(log.unmatchedCount, 'accepted broadcast')} has no broadcast id`
      : undefined);
  const claim = `claimed: at most ${percent(claimedRate)}${allowance ? `, plus ${percent(allowance)} for the faults` : ''}`;
  const broadcasts =
    allowance === undefined
      ? plural(checked, 'fault-free broadcast')
      : `${plural(checked, 'broadcast')} without severe faults`;
  const residueText = `${percent(residue)} of deliveries missing in ${broadcasts}`;
  // Concurrent broadcasts are not independent, so they reduce the effective sample size.
  const tooFewText = `${broadcasts} is too small a sample: ${lengthHint(context.plan)}, or inject fewer faults`;
  const noneCheckedText = `faults affected ${plural(sample.disturbed, 'broadcast')} (${percent(disturbedResidue)} of their deliveries missing), and ${sample.unfinished} came too late to check`;
  const isNoneCheckable = checked === 0 && sample.accepted > 0 && missingData === undefined;
  const inconclusive = !isViolated && pValue < INCONCLUSIVE_P ? `${residueText}; ${claim}. ${tooFewText}` : undefined;
  return {
    checked,
    violations: isViolated ? sample.incomplete : 0,
    witness: isViolated ? sample.worst : undefined,
    forms: sample.worst && [
      {
        form: allowance === undefined ? 'fault-free' : 'during-fault',
        count: sample.incomplete,
        witness: sample.worst,
      },
    ],
    inapplicable: whyNotPlanned('broadcasts', context, channel.name) ?? (isNoneCheckable ? noneCheckedText : undefined),
    missing: missingData ?? (checked === 0 ? missingReason(context, channel.name, sample) : inconclusive),
    validReason:
      residue > rate
        ? `${residueText}; ${claim}; the difference is not statistically significant`
        : `${residueText}; ${claim}`,
    invalidReason: `${residueText}; ${claim}; ${outlier ?? `the difference is statistically significant (${significanceText(pValue, rate)})`}`,
    details: {
      rate,
      pairs,
      missed,
      residue,
      chance: pValue,
      overlap: sample.overlap,
      incomplete: sample.incomplete,
      touched: sample.disturbed,
      touchedPairs: sample.disturbedPairs,
      touchedMissed: sample.disturbedMissed,
      unfinished: sample.unfinished,
    },
  };
}

/**
 * Bounds the probability of such a residue by Markov's inequality, which holds even if all broadcasts are correlated.
 */
function markovBound(residue: number, rate: number): number {
  return residue <= rate ? 1 : rate / residue;
}

/**
 * Returns why no broadcast could propagate regardless of faults: nothing was sent, or everything was malformed.
 * Otherwise undefined.
 */
function whyNoTraffic({ facts, conditions }: CheckContext, channel: string): string | undefined {
  const { kinds, receivedBy, receivedOn, dropped } = facts.traffic;
  // Traffic was not counted, or there is only one member.
  if (receivedBy.size === 0 || conditions.n === 1) return undefined;
  const sent = [...kinds].reduce((sum, [kind, { messages }]) => sum + (channelOf(kind) === channel ? messages : 0), 0);
  if (sent === 0) return 'no member sent a message';
  const refused = dropped.get('malformed') ?? 0;
  if ((receivedOn.get(channel)?.messages ?? 0) > 0 || refused === 0) return undefined;
  return `members rejected all ${refused} messages as malformed: check the protocol's decode function`;
}

function missingReason(context: CheckContext, channel: string, sample: CoverageSample): string {
  if (sample.accepted === 0) return withError('no broadcast was accepted', context, channel, 'broadcast');
  return `${plural(sample.unfinished, 'broadcast')} had no time to propagate before the history ended`;
}

/**
 * Describes a member that missed significantly too many broadcasts, which the mean over all members would hide.
 * Receivers are symmetric, so the claimed rate also holds for each one.
 */
function findOutlierMember(sample: CoverageSample, rate: number): string | undefined {
  for (const [name, { delivered, missed }] of sample.members) {
    const trials = delivered + missed;
    const pValue = trials === 0 ? 1 : chernoffBound(missed / trials, rate, trials / Math.max(1, sample.overlap));
    if (pValue < ALPHA / (2 * sample.members.size)) {
      return `${name} missed ${missed} of ${trials} broadcasts from other members (${significanceText(pValue, rate)})`;
    }
  }
  return undefined;
}

/** A smaller p-value may have underflowed to 0. */
const MIN_P_SHOWN = 1e-300;

function significanceText(pValue: number, rate: number): string {
  return rate === 0 ? 'the claim allows no miss' : `p < ${Math.max(pValue, MIN_P_SHOWN).toExponential(1)}`;
}

interface CoverageSample {
  /** For each member, how many checked broadcasts from other origins it delivered and missed. */
  readonly members: ReadonlyMap<string, { delivered: number; missed: number }>;
  /** Number of members that a broadcast should reach. Excludes the origin, as the claimed rate does. */
  receivers: number;
  /** Number of broadcasts accepted by their origin. */
  accepted: number;
  checked: number;
  /** Number of (broadcast, member) pairs without a delivery, and of broadcasts with at least one such pair. */
  missed: number;
  incomplete: number;
  /** Maximum number of checked broadcasts that were propagating concurrently. */
  overlap: number;
  disturbed: number;
  disturbedPairs: number;
  disturbedMissed: number;
  unfinished: number;
  worst: Witness | undefined;
}

function takeSample(
  context: CheckContext,
  channel: CheckedChannel,
  log: BroadcastLog,
  disturbed: Intervals,
  stalls: Stalls | undefined,
): CoverageSample {
  const { timeline } = context;
  const { peers } = context.facts;
  // Byzantine members are ignored, both as origins and as receivers.
  const [byzantineMembers, idle] = [byzantineOn(context.plan.faults, channel.name), nonServingOf(context.plan)];
  const receivers = log.roster.flatMap((name, i) => (byzantineMembers.has(name) || idle.has(name) ? [] : i));
  const windowNs = (channel.bounds.deliveryMs ?? context.plan.closing.deadlineMs) * 1e6;
  const boundAt = boundBefore(context, [channel], 'deliveryMs');
  // A fault that begins after a broadcast's bound does not lengthen it.
  const windowFrom = (sentAt: number): number =>
    Math.min(windowNs, boundUntilDeadline(boundAt, (ms) => sentAt + ms * 1e6) * 1e6);
  const isFinal = log === context.facts.finalBroadcasts.logs.get(channel.name);
  const endAt = (isFinal ? timeline.finalProbesAt : timeline.finalAt) ?? timeline.lastTime;
  // The recovery that precedes the final broadcasts is in `disturbed`.
  const recoveryNs = isFinal ? 0 : reconnectMs(channel) * 1e6;
  const formedAt = context.facts.bootstrapEnd() ?? 0;
  // A cluster that has formed before the run needs no time to recover from its start.
  const settledAt = context.plan.faults.some(hitsColdStart) || context.conditions.added?.length ? -Infinity : formedAt;
  const needed = withoutCopied(context.plan, log.roster);
  const arePeers = (from: number, until: number) =>
    needed.length < log.roster.length
      ? peers?.completeAmong(needed, from, until)
      : peers?.completeThroughout(from, until);
  const merged = mergeIntervals(disturbed);
  const isDisturbed = (sentAt: number, until: number): boolean => {
    const from = Math.min(sentAt, Math.max(settledAt, sentAt - recoveryNs));
    return (
      overlaps(merged, from, until) ||
      !needed.every((member) => timeline.reachableThroughout(member, member, from, until)) ||
      arePeers(from, until) === false
    );
  };
  // A broadcast that is sent into a long stall may be lost. A later stall only takes from the time that it was watched.
  const isStalled = (sentAt: number): boolean =>
    (stalls?.explainEvent(sentAt, sentAt + Math.min(windowNs, SPREAD_NS)) ??
      stalls?.explainDelay(sentAt, endAt, windowNs / 1e6)) !== undefined;
  const inFlightNs = channel.hasAdapterDeliveries ? inFlightNsOf(log, isDisturbed) : Infinity;
  const members = new Map(receivers.map((i) => [log.member(i), { delivered: 0, missed: 0 }]));
  const sample: CoverageSample = {
    members,
    receivers: Math.max(1, receivers.length - 1),
    accepted: 0,
    checked: 0,
    missed: 0,
    incomplete: 0,
    overlap: 0,
    disturbed: 0,
    disturbedPairs: 0,
    disturbedMissed: 0,
    unfinished: 0,
    worst: undefined,
  };
  const spans: { from: number; until: number }[] = [];
  const lateOf = lateDeliveries(context, channel, log, { property: 'coverage', exemptions: NO_EXEMPTIONS });
  let maxMissed = 0;
  for (let instance = 0; instance < log.instances; instance++) {
    const slot = log.instanceOp.get(instance);
    if (slot < 0 || log.opOutcome.get(slot) === FAIL || byzantineMembers.has(log.origin[instance] ?? '')) continue;
    sample.accepted++;
    const from = log.opInvokedAt.get(slot);
    const required = receivers.filter((i) => !(channel.hasAdapterDeliveries && log.member(i) === log.origin[instance]));
    const late = lateOf(instance).flatMap(({ line, stall }) => (stall === undefined ? line.member : []));
    const missedBy = required.filter(
      (member) => !log.everDelivered.has(instance, member) || late.includes(log.member(member)),
    );
    // The run waits out the bound of a final broadcast only while a delivery is missing.
    const until = isFinal && missedBy.length === 0 ? log.lastAt.get(instance) : from + windowFrom(from);
    if (isDisturbed(from, Math.min(until, endAt, from + inFlightNs)) || isStalled(from)) {
      sample.disturbed++;
      for (const member of required) {
        if (!timeline.upThroughout(log.member(member), from, endAt)) continue;
        sample.disturbedPairs++;
        if (!log.everDelivered.has(instance, member)) sample.disturbedMissed++;
      }
      continue;
    }
    // The run of a real system waits out the bound only while a delivery is missing.
    if (until > endAt && !(channel.hasAdapterDeliveries && missedBy.length === 0)) {
      sample.unfinished++;
      continue;
    }
    sample.checked++;
    // An origin that never delivers its own broadcast counts as a miss too, but a broadcast's residue is capped at 1.
    sample.missed += Math.min(sample.receivers, missedBy.length);
    if (missedBy.length > 0) sample.incomplete++;
    for (const member of receivers) {
      const counts = members.get(log.member(member));
      if (counts === undefined || log.member(member) === log.origin[instance]) continue;
      if (missedBy.includes(member)) counts.missed++;
      else counts.delivered++;
    }
    spans.push({ from, until: Math.max(from, Math.min(until, log.lastAt.get(instance) || from)) });
    if (missedBy.length > maxMissed) {
      maxMissed = missedBy.length;
      const missedNames = missedBy.map((member) => log.member(member));
      const lines: (Data | undefined)[] = [log.invokeLine(slot), log.firstLine(instance)];
      sample.worst = {
        summary: `${log.name(instance)}, sent at ${formatTimestamp(from)} with no severe fault active, ${late.length > 0 ? `did not reach ${names(missedNames)} within ${formatDuration(windowNs / 1e6)}` : `never reached ${names(missedNames)}`}.`,
        lines: lines.filter((line) => line !== undefined),
      };
    }
  }
  sample.overlap = maxOverlap(spans);
  return sample;
}

/** Returns how long a fault can still cause the loss of a broadcast, so that a later one does not excuse it. */
function inFlightNsOf(log: BroadcastLog, isDisturbed: (from: number, until: number) => boolean): number {
  let slowest = -Infinity;
  for (let instance = 0; instance < log.instances; instance++) {
    const [from, until] = [log.dueFrom(instance), log.lastAt.get(instance)];
    if (until - from > slowest && !isDisturbed(from, until)) slowest = until - from;
  }
  return slowest === -Infinity ? Infinity : Math.max(IN_FLIGHT.minNs, IN_FLIGHT.factor * slowest);
}

/** Returns the maximum number of closed intervals that overlap at one point in time. */
function maxOverlap(spans: readonly { from: number; until: number }[]): number {
  const starts = Float64Array.from(spans, (span) => span.from).sort();
  const ends = Float64Array.from(spans, (span) => span.until).sort();
  let max = 0;
  let ended = 0;
  for (let started = 0; started < starts.length; started++) {
    while ((ends[ended] ?? Infinity) < (starts[started] ?? 0)) ended++;
    max = Math.max(max, started + 1 - ended);
  }
  return max;
}
