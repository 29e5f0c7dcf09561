/** Finds the mistakes of failure detectors for the summary of a run, whether or not any claim covers them. */

import { sumOf } from '../../util/statistics.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { LongestFalsePositive, MembershipAnomalies, MissedPartition, UndetectedCrash } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import type { DetectorQuality } from './membership/detector-quality.ts';
import { maxOf } from './membership/durations.ts';
import { deliberateExitOf } from './timeline/uptimes.ts';

/** Shorter anomalies are not reported. This also covers the delay with which real clusters switch faults off. */
const MIN_REPORTED_MS = 1000;

/** Returns undefined if there are no anomalies. */
export function membershipAnomalies({
  facts,
  timeline,
  plan,
  channels,
}: CheckContext): MembershipAnomalies | undefined {
  const all = [...facts.detectors];
  const total = (count: (detector: DetectorQuality) => number): number => sumOf(all.map(([, one]) => count(one)));
  // Some systems never report a member as dead, however soon they detect the crash.
  const bounded = all.flatMap(([channel, detector]) => {
    const boundMs = channels.find(({ name }) => name === channel)?.bounds.detectionMs;
    return boundMs === undefined ? [] : { channel, detector, boundMs };
  });
  const counts = {
    falseDeaths: total(({ accuracy }) => accuracy.marks.running),
    falsePositives: total(({ accuracy }) => accuracy.episodes.falsePositives.length),
    connectedDeaths: total(({ accuracy }) => accuracy.marks.mistaken),
    separatedDeaths: total(({ accuracy }) => accuracy.marks.separated),
  };
  const paused = all.flatMap(([, { accuracy }]) => accuracy.markedWhilePaused);
  const stopped = [...timeline.actualUptimes.values()].filter((one) =>
    one.some((uptime) => deliberateExitOf(uptime) !== undefined),
  );
  const found = Object.entries({
    wronglyDead: longest(all.flatMap(([channel, detector]) => longestFalsePositive(channel, detector))),
    undeclared: longestOfSeveral(bounded.flatMap(({ channel, detector }) => undetectedCrashes(channel, detector))),
    missedPartition: longestOfSeveral(
      bounded.flatMap((one) => missedPartitions(one.channel, one.detector, one.boundMs)),
    ),
    ...(counts.falseDeaths + counts.falsePositives > 0 && counts),
    returnedDeaths: total(({ accuracy }) => accuracy.marks.afterRestart) || undefined,
    apartDeaths: total(({ detections }) => sumOf(detections.map((one) => one.acrossPartition))) || undefined,
    ...(paused.length > 0 && { pausedDeaths: paused.length, pausedMembers: [...new Set(paused)].sort() }),
    ...(stopped.length > 0 && { stopped: stopped.length, of: plan.members.length }),
  } satisfies MembershipAnomalies).filter(([, value]) => value !== undefined);
  return found.length === 0 ? undefined : Object.fromEntries(found);
}

type Timed = { readonly channel: string; readonly forMs: number };

const longest = <T extends Timed>(all: readonly T[]): T | undefined =>
  all.filter(({ forMs }) => forMs >= MIN_REPORTED_MS).sort((a, b) => b.forMs - a.forMs)[0];

function longestOfSeveral<T extends Timed>(all: readonly T[]): (T & { readonly others?: number }) | undefined {
  const first = longest(all);
  const others = all.filter(({ channel, forMs }) => channel === first?.channel && forMs >= MIN_REPORTED_MS).length - 1;
  return first && others > 0 ? { ...first, others } : first;
}

function longestFalsePositive(channel: string, { accuracy }: DetectorQuality): LongestFalsePositive[] {
  if (accuracy.longestMarkedDead === undefined) return [];
  const { period, forNs, lasts } = accuracy.longestMarkedDead;
  const { subject, observer } = period;
  return [{ channel, subject, observer, forMs: forNs / NS_PER_MS, ...(lasts && { lasts }) }];
}

const undetectedCrashes = (channel: string, { detections }: DetectorQuality): UndetectedCrash[] =>
  detections.flatMap(({ crash: { member }, detected, missedBy: { length: missed }, suspecting, watchedNs }) =>
    missed === 0
      ? []
      : { channel, member, forMs: watchedNs / NS_PER_MS, observers: missed + detected.length, missed, suspecting },
  );

/** A partition had to be noticed if it outlasted the bound, or twice the slowest detection of the run. */
function missedPartitions(channel: string, detector: DetectorQuality, boundMs: number): MissedPartition[] {
  const { detections, partitionDetections, source } = detector;
  const slowestMs = maxOf([...detections, ...partitionDetections].map(({ detected }) => maxOf(detected))) / NS_PER_MS;
  return partitionDetections.flatMap(({ window, detected, missed, unaware, example }) => {
    const until = Math.min(window.until, source.timeline.lastTime);
    const forMs = (until - (window.appliedAt ?? window.from)) / NS_PER_MS;
    if (example === undefined || forMs <= Math.min(boundMs, 2 * slowestMs || Infinity)) return [];
    const { observer, subject } = example;
    return { channel, observer, subject, forMs, views: detected.length + sumOf([...missed.values()]), unaware };
  });
}
