/** Measures failure detection, rejoin, refutation, false positives, and the time in which views were wrong. */
import { isPartitionFault } from '../../../nemesis/registry.ts';
import { sumOf } from '../../../util/statistics.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import type { Episode } from '../membership/accuracy.ts';
import { DetectorQuality } from '../membership/detector-quality.ts';
import { type Durations, downAt, maxOf } from '../membership/durations.ts';
import { wrongTimesOf } from '../membership/wrong-times.ts';
import { MIXED } from '../named-steps.ts';
import type { Timeline } from '../timeline.ts';
import { MEMBERSHIP_METRICS } from './declarations/membership.ts';
import type { MetricSink } from './sink.ts';

const HOUR = 3.6e12;

/** A part of the run. */
type Periods = readonly { readonly from: number; readonly until: number }[];
const WHOLE_RUN: Periods = [{ from: -Infinity, until: Infinity }];
const isWithin = (periods: Periods, time: number): boolean =>
  periods.some(({ from, until }) => from <= time && time < until);

export function measureMembership(sink: MetricSink, context: CheckContext): void {
  const [{ stalls }, { facts, timeline }] = [sink, context];
  const withoutStalls = ([name, { source }]: [string, DetectorQuality]) =>
    [name, new DetectorQuality({ ...source, stalls })] as const;
  const detectors = stalls === undefined ? facts.detectors : new Map([...facts.detectors].map(withoutStalls));
  if (detectors.size === 0) {
    for (const { name } of MEMBERSHIP_METRICS) sink.notDue(name, 'no membership protocol runs');
    return;
  }
  const parts = facts.steps.named.periods;
  for (const [channel, detector] of detectors) {
    if (detector.isObserved) recordSamples(sink, context, channel, detector);
    explainGaps(sink, `${channel}/`, [detector], timeline);
    setNumbers(sink, `${channel}/`, [detector], timeline, WHOLE_RUN);
    if (parts.has(MIXED)) setNumbers(sink, `${MIXED}/${channel}/`, [detector], timeline, parts.get(MIXED) ?? []);
  }
  const all = [...detectors.values()];
  explainGaps(sink, '', all, timeline);
  setNumbers(sink, '', all, timeline, WHOLE_RUN);
  for (const [scope, periods] of parts) {
    setNumbers(sink, `${scope}/`, all, timeline, periods);
    if (!all.every(({ isObserved }) => isObserved)) continue;
    for (const { name, unit } of MEMBERSHIP_METRICS)
      if (unit === 'ms') sink.notDue(`${scope}/${name}`, 'it has no sample in that time');
  }
}

function recordSamples(sink: MetricSink, context: CheckContext, channel: string, detector: DetectorQuality): void {
  const { facts, plan, channels } = context;
  const scopesAt = facts.steps.named.scopesWith([channel]);
  const record = (metric: string, at: number, ns: number): void => sink.record(metric, scopesAt(at), ns / NS_PER_MS);
  const recordNever = (metric: string, at: number, ns: number, count = 1): void =>
    sink.recordBetween(metric, scopesAt(at), ns / NS_PER_MS, Infinity, count);
  const recordAll = (metric: string, { completed, never, at }: Durations): void => {
    for (const [index, ns] of completed.entries()) record(metric, at.completed[index] ?? 0, ns);
    for (const [index, ns] of never.entries()) recordNever(metric, at.never[index] ?? 0, ns);
  };
  for (const { crash, detected, missedBy, watchedNs } of detector.detections) {
    const { since } = crash;
    if (missedBy.length > 0) sink.recoveries?.add('detection_ms', since, watchedNs, Infinity);
    else if (detected.length > 0) sink.recoveries?.add('detection_ms', since, maxOf(detected));
    for (const ns of detected) record('detection_ms', since, ns);
    if (missedBy.length > 0) recordNever('detection_ms', since, watchedNs, missedBy.length);
    const first = detected.reduce((a, b) => Math.min(a, b), Infinity);
    if (detected.length > 0) record('first_detection_ms', since, first);
    else if (missedBy.length > 0) recordNever('first_detection_ms', since, watchedNs);
  }
  for (const { window, detected, missed } of detector.partitionDetections) {
    const slowest = maxOf([...missed.keys()], maxOf(detected));
    sink.recoveries?.add('partition_detection_ms', window.from, slowest, missed.size > 0 ? Infinity : slowest);
    for (const ns of detected) record('partition_detection_ms', window.from, ns);
    for (const [ns, count] of missed) recordNever('partition_detection_ms', window.from, ns, count);
  }
  recordAll('return_ms', detector.rejoins);
  recordAll('refutation_ms', detector.accuracy.refutations);
  const converges = channels.some(({ name, converges }) => name === channel && converges);
  const scopesByKind = new Map<string, typeof scopesAt>();
  for (const { fault, isOfBystanders, ns, lasts } of wrongTimesOf(detector.source, plan.faults, converges)) {
    const scopes = scopesByKind.getOrInsertComputed(fault.kind, (kind) =>
      facts.steps.named.scopesWith([channel, `during:${kind}`]),
    )(fault.from);
    const metric = isOfBystanders ? 'bystander_wrong_views_ms' : 'wrong_views_ms';
    sink.recordBetween(metric, scopes, ns / NS_PER_MS, lasts ? Infinity : ns / NS_PER_MS);
  }
}

/** States which metrics of one protocol, or of all, were not due. */
function explainGaps(sink: MetricSink, prefix: string, all: readonly DetectorQuality[], timeline: Timeline): void {
  /** If the event occurred and a protocol reported nothing, the metric was due and is unmeasured. */
  const explain = (metric: string, hasOccurred: boolean, noEvent: string, noSample = noEvent): void => {
    if (!hasOccurred) sink.notDue(prefix + metric, noEvent);
    else if (all.every(({ isObserved }) => isObserved)) sink.notDue(prefix + metric, noSample);
  };
  const hasCrash = all.some(({ detections }) => detections.length > 0);
  const hasPartition = all.some(({ source }) => source.separations.partitions.length > 0);
  const noCrash = `no member crashed${hasPartition ? '; see partition_detection_ms' : ''}`;
  const noObserver = 'no running member that listed a crashed one as alive stayed connected to it';
  for (const metric of ['detection_ms', 'first_detection_ms', 'unnoticed_death_ms'])
    explain(metric, hasCrash, noCrash, noObserver);
  const noneCutOff = 'no partition made a listed member unreachable';
  explain('partition_detection_ms', hasPartition, 'no partition was injected', noneCutOff);
  const hasRestart = [...timeline.uptimes.values()].some((uptimes) => uptimes.length > 1);
  explain('return_ms', hasRestart, 'no member restarted', 'no running member was connected to a restarted one');
  explain('refutation_ms', true, 'no running, connected member was suspected during the load');
  const [hasFault, noFault] = [timeline.faults.length > 0, 'no fault was injected'];
  explain('wrong_views_ms', hasFault, noFault);
  explain('bystander_wrong_views_ms', hasFault, noFault, 'no fault left two members untouched');
  if (timeline.faults.some(({ kind, until }) => isPartitionFault({ type: kind }) && until < timeline.lastTime)) return;
  sink.notDue(`${prefix}merge_ms`, 'no partition healed');
  if (prefix === '') sink.notDue('partitions_unmerged', 'no partition healed');
}

/** Sets the single numbers of one protocol or of all, in a part of the run. */
function setNumbers(sink: MetricSink, prefix: string, all: DetectorQuality[], timeline: Timeline, part: Periods): void {
  const observed = all.filter(({ isObserved }) => isObserved);
  const crashes = observed.flatMap(({ detections }) => detections).filter(({ crash }) => isWithin(part, crash.since));
  if (crashes.some(({ detected, missedBy }) => detected.length + missedBy.length > 0)) {
    const missed = crashes.filter(({ missedBy }) => missedBy.length > 0);
    const longestMs = maxOf(missed.map(({ watchedNs }) => watchedNs)) / NS_PER_MS;
    const isOngoing = missed.some(({ hasRestarted }) => !hasRestarted);
    sink.set(`${prefix}unnoticed_death_ms`, longestMs, isOngoing ? [longestMs, null] : undefined);
  }
  const hours = sumOf(part.map((period) => memberHoursOfLoad(timeline, period)));
  if (hours <= 0 || observed.length === 0) return;
  const rateOf = (kind: Episode): number =>
    observed.flatMap(({ accuracy }) => accuracy.episodes[kind]).filter((at) => isWithin(part, at)).length / hours;
  sink.set(`${prefix}false_suspicions_per_member_hour`, rateOf('falseSuspicions'));
  sink.set(`${prefix}false_deaths_per_member_hour`, rateOf('falsePositives'));
  sink.set(`${prefix}flaps_per_member_hour`, rateOf('flaps'));
}

function memberHoursOfLoad({ actualUptimes, healedAt, lastTime }: Timeline, { from, until }: Periods[number]): number {
  const end = Math.min(until, healedAt ?? lastTime);
  const upNs = [...actualUptimes.values()]
    .flat()
    .map((uptime) => Math.max(0, Math.min(uptime.until, downAt(uptime), end) - Math.max(uptime.from, from)));
  return sumOf(upNs) / HOUR;
}
