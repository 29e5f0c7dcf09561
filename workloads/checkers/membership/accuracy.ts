/**
 * Checks Chandra and Toueg's strong accuracy: no running, connected member is declared dead, even under mild faults
 * such as 10% packet loss. Any other fault, and a crash or start of the observer or the subject, is exempt while it
 * lasts and for the refutation bound afterwards. A pause of other members is exempt only from its end. A member that left is not exempt after its return: no suspicion of its
 * old process remains.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import { statusLineOf, type ViewEntry } from '../../../domain/facts/views.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { listedPairs } from '../../../domain/model/plans/groups.ts';
import { formatDuration, formatTimestamp, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { claimOf, concludeInModel, type Findings, whyIncomplete } from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import {
  coveredLength,
  downtimes,
  type Impairment,
  type Intervals,
  mergeIntervals,
  timingMarginMs,
} from '../common/fault-free-intervals.ts';
import { formByMember } from '../common/forms.ts';
import { falsePositiveScaleMs, isMild, observedImpairments, severeIntervals } from '../common/mild-faults.ts';
import { falseMarksOf } from './corrections.ts';

export function createAccuracyChecker(context: CheckContext): Checker {
  return {
    end: () =>
      context.channels.flatMap((channel) => {
        const claimed = context.facts.views.has(channel.name) ? claimOf(context, channel, 'accuracy') : undefined;
        if (claimed === undefined) return [];
        return concludeInModel(context, claimed, (exemptions) => checkAccuracy(context, channel, exemptions));
      }),
  };
}

/** Finds false positives outside the exemptions. */
function checkAccuracy(context: CheckContext, channel: CheckedChannel, exemptions: Exemptions): Findings {
  const { plan, timeline } = context;
  const { refutationMs } = channel.bounds;
  if (refutationMs === undefined) {
    const missing = `${channel.plan.protocol} claims accuracy, but declares no refutation bound`;
    return { checked: 0, violations: 0, missing, validReason: '', invalidReason: '' };
  }
  const graceNs = refutationMs * NS_PER_MS;
  const scaleMs = falsePositiveScaleMs(channel, refutationMs);
  const faults = observedImpairments(context);
  const disturbedBy = (some: typeof faults): Intervals =>
    extendBy(mergeIntervals([...severeIntervals(some, scaleMs), ...exemptions.of()]), graceNs);
  const disturbed = disturbedBy(faults);
  const violations = new Violations();
  const deadMarks = [...falseMarksOf(context, channel.name)].flatMap(({ log, wrong, entries }) => {
    const dead = entries.find(({ status }) => status === 'dead');
    return dead === undefined || dead.time < wrong.from ? [] : { ...log, dead };
  });
  for (const { observer: member, subject, entries, dead } of deadMarks.sort((a, b) => a.dead.time - b.dead.time)) {
    const { time } = dead;
    if (exemptions.covers([member, subject], time - graceNs, time)) continue;
    // The cluster had evicted the subject, and its process was about to exit. survival.ts checks that case.
    const uptime = uptimeAt(timeline, subject, time);
    if (uptime?.isDeliberate === true && time >= uptime.until - graceNs) continue;
    const exempt = hasReturnedFromLeave(timeline, subject, entries, dead) ? [member] : [member, subject];
    const downtime = extendBy(downtimes(timeline, new Set(exempt)), graceNs);
    // One end of a broken connection may tell everyone that the other is dead, or may have lost its source of views.
    const own = faults.filter(({ members }) => members?.some((name) => name === member || name === subject) ?? true);
    const excusing = own.map((fault) =>
      isBystanderPause(context, fault, [member, subject]) ? fromItsEnd(context, fault) : fault,
    );
    const impaired =
      excusing.every((fault, at) => fault === faults[at]) && own.length === faults.length
        ? disturbed
        : disturbedBy(excusing);
    if ([...impaired, ...downtime].some(([from, until]) => from <= time && time < until)) continue;
    violations.add(
      formByMember(context, subject, time),
      () => `${member} marked ${subject} dead at ${formatTimestamp(time)}, but both were up and connected.`,
      () => [statusLineOf(member, subject, dead)],
      undefined,
      timeline.delays.explainEvent(time - graceNs, time, channel.bounds.detectionMs),
    );
  }
  const until = timeline.finalAt ?? timeline.lastTime;
  const stalledNs = [0, ...disturbed.map(([, end]) => end)]
    .map((from, index) => timeline.stalls.lost(from, Math.min(until, disturbed[index]?.[0] ?? until)))
    .reduce((sum, ns) => sum + ns);
  const faultFreeMs = (until - coveredLength(disturbed, until) - stalledNs) / NS_PER_MS;
  const andStalls = stalledNs > 0 ? `, less ${formatDuration(stalledNs / NS_PER_MS)} of stalls` : '';
  // A false positive needs a full suspicion timeout, so a shorter fault-free period proves nothing.
  const isLongEnough = faultFreeMs >= refutationMs;
  const incomplete = whyIncomplete(context);
  return {
    checked: isLongEnough ? listedPairs(plan) : 0,
    ...violations.findings,
    isLate: true,
    inapplicable:
      plan.members.length < 2
        ? 'the plan has one member, so there is no peer to mark dead'
        : isLongEnough || incomplete !== undefined
          ? undefined
          : `too little time free of severe faults and their aftermath${andStalls}: ${formatDuration(faultFreeMs)}, and a suspicion can last ${formatDuration(refutationMs)}`,
    hasUncheckedCases: faults.some(({ effect }) => isMild([effect], scaleMs)),
    missing: incomplete,
    validReason: `no false positives in ${formatDuration(faultFreeMs)} without severe faults`,
    invalidReason: `${plural(violations.count, 'false positive')}: a running, connected member was marked dead`,
    details: { deaths: deadMarks.length, calmMs: faultFreeMs },
  };
}

/** A paused minority sends nothing, and the others can do without it, as if it were down. */
function isBystanderPause(
  { plan, timeline }: CheckContext,
  { effect, from, until }: Impairment,
  pair: readonly string[],
) {
  if (effect.process !== 'pause' || pair.some((name) => effect.targets.includes(name))) return false;
  return 2 * plan.members.filter(({ name }) => timeline.upThroughout(name, from, until)).length > plan.members.length;
}

/** On resuming, a member finds its timeouts expired, and may accuse anyone. */
const fromItsEnd = (context: CheckContext, fault: Impairment): Impairment => ({
  ...fault,
  from: Math.max(fault.from, fault.until - 1 - 2 * timingMarginMs(context) * NS_PER_MS),
});

/**
 * Whether the observer saw the subject's previous process leave, and then listed as alive the running one that it now
 * marks dead.
 */
function hasReturnedFromLeave(
  timeline: Timeline,
  subject: string,
  entries: readonly ViewEntry[],
  dead: ViewEntry,
): boolean {
  const uptimes = timeline.uptimes.get(subject) ?? [];
  const index = uptimes.findLastIndex(({ from }) => from <= dead.time);
  const [leftAt, current] = [uptimes[index - 1]?.leftAt, uptimes[index]];
  if (leftAt === undefined || current?.life !== dead.life) return false;
  const back = entries.findIndex(({ time, status }) => time >= current.from && status === 'alive');
  const before = entries[back - 1];
  const sawBoth = before?.status === 'left' && before.time >= leftAt && back < entries.indexOf(dead);
  // A permanent isolation ends the uptime, although the process runs on.
  return sawBoth && dead.time < current.until && timeline.ranThroughout(subject, current.from, dead.time);
}

/**
 * Extends each interval by `graceNs`, except the one before a member's first start, when no other member knew of it.
 */
function extendBy(intervals: Intervals, graceNs: number): Intervals {
  return mergeIntervals(intervals.map(([from, until]) => [from, from === -Infinity ? until : until + graceNs]));
}
