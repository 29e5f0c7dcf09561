/** Finds false positives and undetected crashes for the summary of a run, whether or not any claim covers them. */

import { NS_PER_MS } from '../../util/time-units.ts';
import type { LongestFalsePositive, MembershipAnomalies, UndetectedCrash } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import type { DetectorQuality } from './membership/detector-quality.ts';
import { deliberateExitOf, isRunning, uptimeAt } from './timeline/uptimes.ts';
import type { Timeline } from './timeline.ts';

/** Shorter anomalies are not reported. This also covers the delay with which real clusters switch faults off. */
const MIN_REPORTED_NS = 1e9;

/** Returns undefined if there are no anomalies. */
export function membershipAnomalies(context: CheckContext): MembershipAnomalies | undefined {
  const { facts, timeline, plan, channels } = context;
  let falsePositive: LongestFalsePositive | undefined;
  let missedCrash: UndetectedCrash | undefined;
  const counts = { falsePositives: 0, connectedDeaths: 0, separatedDeaths: 0, apartDeaths: 0 };
  const marked: MarkedDead = { running: 0, afterRestart: 0, paused: [] };
  for (const [channel, detector] of facts.detectors) {
    falsePositive = longer(falsePositive, longestFalsePositive(channel, detector));
    // Some systems never report a member as dead, however soon they detect the crash.
    const reportsDead = channels.some(({ name, bounds }) => name === channel && bounds.detectionMs !== undefined);
    if (reportsDead) missedCrash = longer(missedCrash, longestUndetected(channel, detector));
    counts.falsePositives += detector.accuracy.falsePositives;
    counts.connectedDeaths += detector.accuracy.mistakenObservers;
    counts.separatedDeaths += detector.accuracy.separatedObservers;
    for (const { acrossPartition } of detector.detections) counts.apartDeaths += acrossPartition;
    countMarkedDead(marked, detector);
  }
  const { apartDeaths, ...falsePositiveCounts } = counts;
  const { running, afterRestart, paused } = marked;
  const uptimesByMember = [...timeline.actualUptimes.values()];
  const shutDown = uptimesByMember.filter((uptimes) =>
    uptimes.some((uptime) => deliberateExitOf(uptime) !== undefined),
  ).length;
  const anomalies: MembershipAnomalies = {
    ...(falsePositive === undefined ? {} : { wronglyDead: falsePositive }),
    ...(missedCrash === undefined ? {} : { undeclared: missedCrash }),
    ...(running + counts.falsePositives === 0 ? {} : { falseDeaths: running, ...falsePositiveCounts }),
    ...(afterRestart === 0 ? {} : { returnedDeaths: afterRestart }),
    ...(apartDeaths === 0 ? {} : { apartDeaths }),
    ...(paused.length === 0 ? {} : { pausedDeaths: paused.length, pausedMembers: [...new Set(paused)].sort() }),
    ...(shutDown === 0 ? {} : { stopped: shutDown, of: plan.members.length }),
  };
  return Object.keys(anomalies).length === 0 ? undefined : anomalies;
}

/**
 * How often an observer marked a member dead that had not crashed, whatever the cause. `paused` lists the subject of
 * each occasion.
 */
interface MarkedDead {
  running: number;
  afterRestart: number;
  readonly paused: string[];
}

function countMarkedDead(marked: MarkedDead, { source: { views, timeline } }: DetectorQuality): void {
  for (const { log, dead } of views.suspicionPeriods()) {
    if (dead === undefined) continue;
    const { time, life } = dead;
    const { pauses = [] } = uptimeAt(timeline, log.subject, time) ?? {};
    if (pauses.some(({ from, until }) => from <= time && time <= until)) marked.paused.push(log.subject);
    if (!isRunning(timeline, log.subject, life, time) || views.isAboutEarlierBoot(log.subject, dead)) continue;
    marked.running++;
    if (hasJustRestarted(timeline, log.subject, time)) marked.afterRestart++;
  }
}

/** An update about a crash may still arrive this long after the member has restarted. */
const STALE_UPDATE_NS = 2e9;

function hasJustRestarted(timeline: Timeline, member: string, time: number): boolean {
  const index = timeline.uptimes.get(member)?.findLastIndex(({ from }) => from <= time) ?? -1;
  return index > 0 && time - (timeline.uptimes.get(member)?.[index]?.from ?? 0) < STALE_UPDATE_NS;
}

function longer<T extends { readonly forMs: number }>(a: T | undefined, b: T | undefined): T | undefined {
  return (b?.forMs ?? 0) > (a?.forMs ?? 0) ? b : a;
}

function longestFalsePositive(channel: string, { accuracy }: DetectorQuality): LongestFalsePositive | undefined {
  const { mark, forNs = 0 } = accuracy.longestMarkedDead ?? {};
  if (mark === undefined || forNs < MIN_REPORTED_NS) return undefined;
  const { subject, observer } = mark.period.log;
  return { channel, subject, observer, forMs: forNs / NS_PER_MS, ...(mark.outcome === 'never' && { lasts: true }) };
}

/**
 * Returns the longest crash that some observer never detected, and how many of those observers at least suspected the
 * member.
 */
function longestUndetected(channel: string, { detections, source }: DetectorQuality): UndetectedCrash | undefined {
  const missed = detections.filter(({ missedBy, watchedNs }) => missedBy.length > 0 && watchedNs >= MIN_REPORTED_NS);
  if (missed.length === 0) return undefined;
  const { crash, detected, missedBy, watchedNs } = missed.reduce((a, b) => (b.watchedNs > a.watchedNs ? b : a));
  const suspecting = new Set<string>();
  for (const { log, first } of source.views.suspicionPeriods()) {
    const isDuringCrash = first.time >= crash.at && first.time < crash.at + watchedNs;
    if (log.subject === crash.member && isDuringCrash) suspecting.add(log.observer);
  }
  return {
    channel,
    member: crash.member,
    forMs: watchedNs / NS_PER_MS,
    observers: missedBy.length + detected.length,
    missed: missedBy.length,
    suspecting: missedBy.filter((observer) => suspecting.has(observer)).length,
    ...(missed.length > 1 && { others: missed.length - 1 }),
  };
}
