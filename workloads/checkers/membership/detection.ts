/**
 * Checks Chandra and Toueg's strong completeness in bounded time (SWIM, section 3.1): every correct member declares
 * every crashed member dead.
 *
 * An observer must detect a crash if it knew the member beforehand and stays up until the deadline. Other faults widen
 * or restart the bound (bound-clock.ts). If the member is back before the deadline, its crash is checked only if all
 * observers detected it. The status `left`, or seeing a later life, also counts as detection. In views without lives, a
 * member that is back within the bound was never dead.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { maxOf } from '../../../domain/facts/membership/durations.ts';
import type { Crash } from '../../../domain/facts/timeline/uptimes.ts';
import { entryAt, showsCrash, staleViewLines, type ViewEntry, type ViewHistory } from '../../../domain/facts/views.ts';
import { groupByForm, mergeForms } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { ObserveLine } from '../../../domain/model/history.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { FormResult, Witness } from '../../../domain/model/verdict.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatDuration, formatTimestamp, names, plural, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { type BoundClock, type BoundWindow, clocksOf, type Widening, wideningOf } from '../common/bound-clock.ts';
import { claimOf, concludeInModel, type Findings, whyIncomplete } from '../common/claims.ts';
import { boundBefore, boundUntilDeadline } from '../common/earlier-bounds.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { timingMarginMs } from '../common/fault-free-intervals.ts';
import { observedImpairments, withoutWallClocks } from '../common/mild-faults.ts';
import { describeClockSetBack, describeWallClockErrors } from '../common/wall-clock-errors.ts';
import { whyNoDetectionRequired } from './planned-detection.ts';

/** A run in which a member is down for this fraction of the load phase is mainly a test of detection. */
const LONG_OUTAGE_FRACTION = 1 / 3;

type OwnerLine = Extract<ObserveLine, { kind: 'owner' }>;

export function createDetectionChecker(context: CheckContext): Checker {
  const owners: OwnerLine[] = [];
  return {
    lineKinds: ['owner'],
    line(line) {
      if (line.type === 'observe' && line.kind === 'owner') owners.push(line);
    },
    end: () =>
      [...context.facts.views].flatMap(([name, views]) => {
        const channel = context.channels.find((candidate) => candidate.name === name);
        const claimed = channel === undefined ? undefined : claimOf(context, channel, 'detection');
        if (channel === undefined || claimed === undefined) return [];
        const channelOwners = owners.filter((line) => line.channel === name);
        return concludeInModel(context, claimed, (exemptions) =>
          checkDetection(context, channel, { views, owners: channelOwners, exemptions }),
        );
      }),
  };
}

interface DetectionInput {
  readonly views: ViewHistory;
  readonly owners: readonly OwnerLine[];
  readonly exemptions: Exemptions;
}

/** An observer that detected a crash too late, or never. */
interface DetectionMiss extends BoundWindow {
  readonly observer: string;
  /** In ns. Undefined if the crash was never detected. */
  readonly detectedAt: number | undefined;
  readonly entries: readonly ViewEntry[];
  readonly stall: string | undefined;
}

function checkDetection(context: CheckContext, channel: CheckedChannel, input: DetectionInput): Findings {
  const { views, owners, exemptions } = input;
  const { timeline, plan } = context;
  const { lastTime } = timeline;
  const boundMs = channel.bounds.detectionMs;
  const protocol = channel.plan.protocol;
  if (boundMs === undefined) {
    const missing = `${protocol} claims detection, but declares no bound for it`;
    const inapplicable = views.crashes().length === 0 ? 'no crash planned' : undefined;
    return { checked: 0, violations: 0, inapplicable, missing, validReason: '', invalidReason: '' };
  }
  const byzantineMembers = byzantineOn(context.plan.faults, channel.name);
  const crashes = views.crashes().filter((crash) => !byzantineMembers.has(crash.member));
  const widening = wideningOf(context.conditions, channel, 'detection', 'detectionMs');
  const before = boundBefore(context, [channel], 'detectionMs');
  let missedBoundMs: number | undefined;
  let checked = 0;
  let unchecked = 0;
  let violations = 0;
  /** Detections that were in time only because a severe fault restarted the bound. */
  let excused = 0;
  let witness: Witness | undefined;
  const forms: FormResult[] = [];
  const clocks = new Map<string, (observer: string) => BoundClock>();
  for (const crash of crashes) {
    const clockOf = clocks.getOrInsertComputed(crash.member, () =>
      observerClocks(context, crash, widening, exemptions),
    );
    const required: string[] = [];
    const misses: DetectionMiss[] = [];
    /** Observers whose deadline came after the restart. */
    const notDue = { detected: 0, undetected: 0 };
    for (const [observer, uptimes] of timeline.uptimes) {
      if (observer === crash.member || byzantineMembers.has(observer) || !views.lists(observer, crash.member)) continue;
      const index = uptimes.findIndex(({ from, until }) => from <= crash.at && Math.min(until, lastTime) > crash.at);
      const uptime = uptimes[index];
      if (uptime === undefined) continue;
      const entries = views.of(observer, crash.member, index)?.entries ?? [];
      const entryAtCrash = entryAt(entries, crash.at);
      const clock = clockOf(observer);
      const dueMs = boundUntilDeadline(before, (ms) => clock.windowFrom(crash.at, ms).deadline);
      const { start, deadline } = clock.windowFrom(crash.at, dueMs);
      if (start === Infinity || entryAtCrash === undefined || !views.covers(entryAtCrash, crash)) {
        unchecked++;
        continue;
      }
      const until = Math.min(uptime.until, lastTime, uptime.leftAt ?? Number.POSITIVE_INFINITY);
      const isDue = deadline <= crash.until;
      const detectedAt = detectionTimeOf(entries, crash, isDue ? start : crash.at);
      if (detectedAt !== undefined && detectedAt <= Math.min(deadline, crash.until)) {
        if (detectedAt - crash.at > deadline - start) excused++;
        const isExempt = exemptions.covers([observer, crash.member], detectedAt);
        if (isDue) required.push(observer);
        // A member that was marked dead before it crashed says nothing about the detector.
        else if (isExempt || showsCrash(entryAt(entries, crash.since) ?? entryAtCrash, crash)) unchecked++;
        else if (detectedAt > (crash.hostBackAt ?? Infinity)) notDue.undetected++;
        else notDue.detected++;
      } else if (until < Math.min(deadline, crash.until)) unchecked++;
      else if (isDue) {
        required.push(observer);
        const pendingUntil = Math.min(detectedAt ?? Infinity, until, crash.until);
        const stall = clock.explainMiss(timeline.delays, crash.at, pendingUntil, dueMs);
        missedBoundMs ??= dueMs;
        misses.push({ observer, detectedAt, entries, start, deadline, stall });
      } else notDue.undetected++;
    }
    checked += required.length;
    violations += misses.length;
    if (notDue.undetected === 0) checked += notDue.detected;
    else unchecked += notDue.detected + notDue.undetected;
    const [firstMiss] = misses;
    if (firstMiss === undefined) continue;
    const role = roleOf(channel, crash, owners);
    const witnessOf = (first: DetectionMiss, group: readonly DetectionMiss[]): Witness => ({
      summary: describeMissedDetection(context, crash, { ...first, required, misses: group, role }),
      lines: [
        { type: 'member', time: crash.at, member: crash.member, life: crash.life, event: 'down' },
        ...staleViewLines({ ...first, subject: crash.member }, first.deadline, first.detectedAt),
      ],
    });
    witness ??= witnessOf(firstMiss, misses);
    forms.push(
      ...groupByForm(
        misses,
        (miss) => formOf(miss, crash),
        witnessOf,
        (miss) => miss.stall,
      ),
    );
  }
  const { detected, undetected } = views.detectionResults();
  // Covers all crashes, checked or not, to match the detection metric.
  const measured = context.facts.detectors.get(channel.name)?.detections.flatMap((each) => each.detected) ?? [];
  const slowestMs = maxOf(measured) / NS_PER_MS;
  const longestMs = undetected.reduce((max, { forNs }) => Math.max(max, forNs / NS_PER_MS), 0);
  const noneChecked = checked === 0;
  // A detector that detects nothing must not pass just because its configured bound is longer than a long outage.
  const isLong = longestMs >= plan.closing.healAtMs * LONG_OUTAGE_FRACTION;
  const detectedNothing = noneChecked && detected.length === 0 && undetected.length > 0 && isLong;
  const notRequiredReason = noneChecked
    ? (whyNoDetectionRequired(context, channel, views.reportsLives) ?? whyRestartedTooSoon(context, crashes, boundMs))
    : undefined;
  const unobserved = 'no observer ran fault-free for the length of the detection bound';
  const boundText = formatDuration(missedBoundMs ?? boundMs);
  const slowestText = slowestMs === 0 ? '' : `; max ${formatDuration(slowestMs)}`;
  const excusedText = excused === 0 ? '' : `; ${excused} only because other faults restarted the bound`;
  return {
    checked,
    violations,
    isLate: true,
    witness,
    forms: mergeForms(forms),
    inapplicable: noneChecked && !detectedNothing ? notRequiredReason : undefined,
    hasUncheckedCases: crashes.length > 0,
    missing: detectedNothing
      ? `no crash was detected; the longest downtime was ${formatDuration(longestMs)}, but ${notRequiredReason ?? unobserved}`
      : noneChecked
        ? `a crash was planned, but ${unobserved}`
        : whyIncomplete(context),
    validReason: `every crash was detected in time (${plural(checked, 'observation')}, bound: ${boundText})${slowestText}${excusedText}`,
    invalidReason: `${violations} of ${plural(checked, 'observation')} missed the detection bound of ${boundText}`,
    details: { crashes: crashes.length, unjudged: unchecked, boundMs, slowestMs, ...(excused > 0 && { excused }) },
  };
}

/**
 * Seeing the member's next life counts as detection, but not as the detector's work, so only entries from before its
 * return count here.
 */
function formOf({ detectedAt = Infinity, entries, start }: DetectionMiss, crash: Crash): Form {
  if (detectedAt < crash.until) return 'late';
  const seen = [entryAt(entries, start), ...entries.filter(({ time }) => start < time && time < crash.until)];
  return seen.some((entry) => entry?.status === 'suspect') ? 'suspected-only' : 'never';
}

/**
 * Returns each observer's clock for a crash. To the others, a paused minority is like a crashed one. Their bound
 * restarts only when it resumes, because it may then spread stale updates.
 */
function observerClocks(
  context: CheckContext,
  crash: Pick<Crash, 'member'>,
  widening: Widening,
  exemptions: Exemptions,
): (observer: string) => BoundClock {
  const { n, away = [], stayDown = [] } = context.conditions;
  const all = withoutWallClocks(observedImpairments(context, crash.member));
  const isMinorityAway = away.every(({ length }) => 2 * (length + stayDown.length) < n);
  const pauses = isMinorityAway ? all.filter(({ effect }) => effect.process === 'pause') : [];
  const paused = new Set(pauses.flatMap(({ effect }) => effect.targets));
  const ofPaused = clocksOf(all, widening, exemptions);
  if (pauses.length === 0) return (observer) => ofPaused(observer, crash.member);
  const resumptions = all.map((one) =>
    one.effect.process === 'pause' ? { ...one, from: one.until - 2 * timingMarginMs(context) * NS_PER_MS - 1 } : one,
  );
  const ofOthers = clocksOf(resumptions, widening, exemptions);
  return (observer) => (paused.has(observer) ? ofPaused : ofOthers)(observer, crash.member);
}

/**
 * Returns a reason if every crashed member was back within the bound, where the plan does not say how long it is down.
 * Kubernetes restarts pods on its own schedule, and the fault of a step lasts for as long as its member takes to exit.
 */
function whyRestartedTooSoon(context: CheckContext, crashes: readonly Crash[], boundMs: number): string | undefined {
  const isKubernetes = context.cluster === 'kubernetes';
  if ((!isKubernetes && context.plan.steps === undefined) || crashes.length === 0) return undefined;
  const longestMs = crashes.reduce((max, { at, until }) => Math.max(max, (until - at) / NS_PER_MS), 0);
  if (longestMs >= boundMs) return undefined;
  const what = isKubernetes ? 'Kubernetes restarted every member' : 'every member was back';
  return `the detection bound is ${formatDuration(boundMs)}, and ${what} within ${formatDuration(longestMs)}`;
}

/**
 * Returns when the observer detected the crash (ns): the view entry in effect at `start`, or a later one. Undefined if
 * never.
 */
function detectionTimeOf(entries: readonly ViewEntry[], crash: Crash, start: number): number | undefined {
  const before = entryAt(entries, start);
  if (before !== undefined && showsCrash(before, crash)) return Math.max(crash.at, before.time);
  return entries.find((entry) => entry.time > start && showsCrash(entry, crash))?.time;
}

/**
 * Returns the system's name for a member that owned data when it crashed, as a prefix such as `Master `. Otherwise
 * empty.
 */
function roleOf({ words: terms }: CheckedChannel, crash: Crash, owners: readonly OwnerLine[]): string {
  const before = owners.filter(({ time }) => time <= crash.at);
  const served = before.some(
    ({ part: shard, owner }) =>
      owner === crash.member && before.findLast((line) => line.part === shard)?.owner === owner,
  );
  return terms?.owner === undefined || !served ? '' : `${terms.owner.replace(/^./, (first) => first.toUpperCase())} `;
}

interface MissedDetection {
  /** When the time bound began and expired, ns. */
  readonly start: number;
  readonly deadline: number;
  /** The observers that had to detect the crash, including those in `misses`. */
  readonly required: readonly string[];
  readonly misses: readonly DetectionMiss[];
  readonly role: string;
}

function describeMissedDetection({ timeline, plan }: CheckContext, crash: Crash, missed: MissedDetection): string {
  const { start, deadline, required, misses, role } = missed;
  const never = misses.filter(({ detectedAt }) => detectedAt === undefined).map(({ observer }) => observer);
  const late = misses.filter(({ detectedAt }) => detectedAt !== undefined);
  // Use full precision if an observer was late: it may be by only a few ms.
  const formatTime = late.length > 0 ? formatTimestamp : seconds;
  const observers =
    required.length === timeline.uptimes.size - 1 && required.length > 1 ? 'all others' : names(required);
  const outcomes = [
    ...(never.length === 0 ? [] : [`${names(never)} never did`]),
    ...late.map(({ observer, detectedAt = 0 }) => `${observer} did so only at ${formatTime(detectedAt)}`),
  ];
  const allMissed = never.length === required.length;
  const outcome = allMissed ? (never.length === 1 ? 'it never did' : 'none ever did') : outcomes.join(', ');
  const since = start > crash.at ? ` The bound started at ${formatTime(start)}, after other faults had ended.` : '';
  return (
    `${role}${crash.member} crashed at ${formatTime(crash.at)}${describeClockSetBack(plan, crash)}. ` +
    `By ${formatTime(deadline)} ${observers} had to detect it; ${outcome}.${since}${describeWallClockErrors(plan, crash.at, deadline)}`
  );
}
