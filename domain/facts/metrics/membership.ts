/** Measures failure detection, rejoin, refutation and false positives. */
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import { healedPartitions } from '../membership/accuracy.ts';
import { DetectorQuality } from '../membership/detector-quality.ts';
import { type Durations, downAt, maxOf } from '../membership/durations.ts';
import type { Timeline } from '../timeline.ts';
import { MEMBERSHIP_METRICS } from './declarations/membership.ts';
import type { MetricSink } from './sink.ts';

const HOUR = 3.6e12;

export function measureMembership(sink: MetricSink, { facts, timeline }: CheckContext): void {
  const { stalls } = sink;
  const withoutStalls = ([name, { source }]: [string, DetectorQuality]) =>
    [name, new DetectorQuality({ ...source, stalls })] as const;
  const detectors = stalls === undefined ? facts.detectors : new Map([...facts.detectors].map(withoutStalls));
  if (detectors.size === 0) {
    for (const { name } of MEMBERSHIP_METRICS) sink.notDue(name, 'no membership protocol runs');
    return;
  }
  for (const [channel, detector] of detectors) {
    if (detector.isObserved) recordSamples(sink, [channel], detector);
    measureScope(sink, `${channel}/`, [detector], timeline);
  }
  const all = [...detectors.values()];
  measureScope(sink, '', all, timeline);
}

function recordSamples(sink: MetricSink, scopes: readonly string[], detector: DetectorQuality): void {
  const recordNever = (metric: string, ns: number, count = 1): void =>
    sink.recordBetween(metric, scopes, ns / NS_PER_MS, Number.POSITIVE_INFINITY, count);
  const recordAll = (metric: string, { completed, never }: Durations): void => {
    for (const ns of completed) sink.record(metric, scopes, ns / NS_PER_MS);
    for (const ns of never) recordNever(metric, ns);
  };
  for (const { crash, detected, missedBy, watchedNs } of detector.detections) {
    if (missedBy.length > 0) sink.recoveries?.add('detection_ms', crash.since, watchedNs, Infinity);
    else if (detected.length > 0) sink.recoveries?.add('detection_ms', crash.since, maxOf(detected));
    for (const ns of detected) sink.record('detection_ms', scopes, ns / NS_PER_MS);
    if (missedBy.length > 0) recordNever('detection_ms', watchedNs, missedBy.length);
    if (detected.length > 0)
      sink.record('first_detection_ms', scopes, detected.reduce((a, b) => Math.min(a, b)) / NS_PER_MS);
    else if (missedBy.length > 0) recordNever('first_detection_ms', watchedNs);
  }
  const { detected, missed, slowest } = detector.partitionDetections;
  for (const [from, bounds] of slowest) sink.recoveries?.add('partition_detection_ms', from, ...bounds);
  for (const ns of detected) sink.record('partition_detection_ms', scopes, ns / NS_PER_MS);
  for (const [ns, count] of missed) recordNever('partition_detection_ms', ns, count);
  recordAll('return_ms', detector.rejoins);
  recordAll('refutation_ms', detector.accuracy.refutations);
}

/** Sets the single numbers of one protocol, or of all, and states which metrics were not due. */
function measureScope(sink: MetricSink, prefix: string, all: readonly DetectorQuality[], timeline: Timeline): void {
  const observed = all.filter(({ isObserved }) => isObserved);
  /** If the event occurred and a protocol reported nothing, the metric was due and is unmeasured. */
  const explain = (metric: string, hasOccurred: boolean, noEvent: string, noSample = noEvent): void => {
    if (!hasOccurred) sink.notDue(prefix + metric, noEvent);
    else if (observed.length === all.length) sink.notDue(prefix + metric, noSample);
  };
  const hasCrash = all.some(({ detections }) => detections.length > 0);
  const hasPartition = all.some(({ source }) => source.separations.partitions.length > 0);
  const noCrash = `no member crashed${hasPartition ? '; see partition_detection_ms' : ''}`;
  const noObserver = 'no running member that listed a crashed one as alive stayed connected to it';
  for (const metric of ['detection_ms', 'first_detection_ms', 'unnoticed_death_ms'])
    explain(metric, hasCrash, noCrash, noObserver);
  explain(
    'partition_detection_ms',
    hasPartition,
    'no partition was injected',
    'no partition made a listed member unreachable',
  );
  const hasRestart = [...timeline.uptimes.values()].some((uptimes) => uptimes.length > 1);
  explain('return_ms', hasRestart, 'no member restarted', 'no running member was connected to a restarted one');
  explain('refutation_ms', true, 'no running, connected member was suspected during the load');
  if (all.every(({ source }) => healedPartitions(source).length === 0)) {
    sink.notDue(`${prefix}merge_ms`, 'no partition healed');
    if (prefix === '') sink.notDue('partitions_unmerged', 'no partition healed');
  }
  setUndetected(sink, prefix, observed);
  const hours = memberHoursOfLoad(timeline);
  if (hours <= 0 || observed.length === 0) return;
  const rateOf = (count: 'falseSuspicions' | 'falsePositives' | 'flaps'): number =>
    observed.reduce((sum, { accuracy }) => sum + accuracy[count], 0) / hours;
  sink.set(`${prefix}false_suspicions_per_member_hour`, rateOf('falseSuspicions'));
  sink.set(`${prefix}false_deaths_per_member_hour`, rateOf('falsePositives'));
  sink.set(`${prefix}flaps_per_member_hour`, rateOf('flaps'));
}

function setUndetected(sink: MetricSink, prefix: string, detectors: readonly DetectorQuality[]): void {
  const crashes = detectors.flatMap(({ detections }) => detections);
  if (crashes.every(({ detected, missedBy }) => detected.length + missedBy.length === 0)) return;
  const missed = crashes.filter(({ missedBy }) => missedBy.length > 0);
  const longestMs = maxOf(missed.map(({ watchedNs }) => watchedNs)) / NS_PER_MS;
  const isOngoing = missed.some(({ hasRestarted }) => !hasRestarted);
  sink.set(`${prefix}unnoticed_death_ms`, longestMs, isOngoing ? [longestMs, null] : undefined);
}

function memberHoursOfLoad({ actualUptimes, healedAt, lastTime }: Timeline): number {
  let ns = 0;
  for (const uptimes of actualUptimes.values()) {
    for (const uptime of uptimes)
      ns += Math.max(0, Math.min(uptime.until, downAt(uptime), healedAt ?? lastTime) - uptime.from);
  }
  return ns / HOUR;
}
