/**
 * Measures CPU, memory, open files and disk space. A leak may be in one member, so all but the mean CPU are those of
 * the worst process. No two processes are compared, so the drop at a restart counts for nothing.
 */

import { names } from '../../../util/format.ts';
import { NS_PER_SECOND } from '../../../util/time-units.ts';
import { groupByMember, groupScope } from '../../model/plans/groups.ts';
import { lengthHint } from '../../model/plans/steps.ts';
import type { BandwidthLog } from '../bandwidth.ts';
import type { CheckContext } from '../checker.ts';
import type { Timeline } from '../timeline.ts';
import type { CpuSpan, UsageLog, UsagePoint, UsageSeries } from '../usage.ts';
import { phasesNotDue } from './bandwidth.ts';
import {
  BUSIEST_CPU,
  CPU,
  HELD_RESOURCES,
  type HeldResource,
  MIN_GROWTH_SECONDS,
  MIN_SAMPLES,
} from './declarations/resources.ts';
import type { MetricSink } from './sink.ts';

const highest = (values: readonly number[]): number => values.reduce((a, b) => Math.max(a, b), 0);

/** A part of the CPU time would pass for the whole. */
const completeCpu = (usage: UsageLog): UsageSeries[] => (usage.missingCpu.size > 0 ? [] : usage.of('cpuMs'));

export function resourceCaveats({ missingCpu }: UsageLog): string[] {
  if (missingCpu.size === 0) return [];
  const why = `child processes of ${names([...missingCpu].sort())} exit without being waited for`;
  return [`CPU time is not measured: ${why}; give hearsay a writable cgroup v2, or use --cluster docker`];
}

export function measureResources(sink: MetricSink, context: CheckContext): void {
  const { usage, bandwidth: phases } = context.facts;
  if (phases === undefined) return;
  const cpu = completeCpu(usage);
  if (cpu.length > 0) measureCpu(sink, context, phases, cpu);
  for (const held of HELD_RESOURCES) {
    const processes = usage.of(held.field);
    if (processes.length === 0) continue;
    setByScope(sink, context, phases, held.level.name, pointsOf(processes), levelOf);
    measureGrowth(sink, context, held, processes, phases.loadEnd);
    measureRetention(sink, context.timeline, held, processes);
  }
}

const pointsOf = (processes: readonly UsageSeries[]) =>
  processes.flatMap(({ member, points }) => points.map((point) => ({ ...point, member })));
const levelOf = (points: readonly UsagePoint[]): number => highest(points.map(({ high }) => high));

/** Returns the items of each group, by its scope. */
function byGroup<Item extends { readonly member: string }>({ plan }: CheckContext, items: readonly Item[]) {
  const groupOf = groupByMember(plan);
  return Map.groupBy(groupOf.size === 0 ? [] : items, ({ member }) => groupScope(groupOf.get(member) ?? ''));
}

/** Sets a metric for the whole load, for each of its faults and phases, and for each group. */
function setByScope<Item extends { readonly member: string; readonly since?: number; readonly time: number }>(
  sink: MetricSink,
  context: CheckContext,
  phases: BandwidthLog,
  name: string,
  items: readonly Item[],
  measure: (items: readonly Item[]) => number,
): void {
  const ofLoad = items.filter(({ time }) => time <= phases.loadEnd);
  const [scopesOf, byScope] = [phases.classifier(), byGroup(context, ofLoad)];
  for (const item of ofLoad)
    for (const scope of scopesOf(item.since ?? item.time, item.time))
      byScope.getOrInsertComputed(scope, () => []).push(item);
  for (const [phase, reason] of phasesNotDue(context, phases, byScope)) {
    byScope.delete(phase);
    sink.notDue(`${phase}/${name}`, reason);
  }
  for (const [scope, all] of byScope) sink.set(scope === '' ? name : `${scope}/${name}`, measure(all));
}

/** Leaves out those that were observed only briefly: a process that has just started is still warming up. */
function longLived<Each>(all: readonly Each[], durationOf: (each: Each) => number): Each[] {
  const longest = highest(all.map(durationOf));
  return all.filter((each) => 2 * durationOf(each) >= longest);
}

const durationOfSpans = (spans: readonly CpuSpan[]): number =>
  spans.reduce((sum, { since, time }) => sum + time - since, 0);
const coresOf = (spans: readonly CpuSpan[]): number =>
  (1e6 * spans.reduce((sum, { cpuMs }) => sum + cpuMs, 0)) / durationOfSpans(spans);

const spansOf = (timeline: Timeline, processes: readonly UsageSeries[]) =>
  processes.flatMap(({ member, cpuSpans }) =>
    cpuSpans
      .filter(({ since, time }) => timeline.ranThroughout(member, since, time))
      .map((span) => ({ ...span, member })),
  );

function busiestCores(spans: readonly (CpuSpan & { readonly member: string })[]): number {
  const byMember = Map.groupBy(spans, (span) => span.member);
  return highest(longLived([...byMember.values()], durationOfSpans).map(coresOf));
}

function measureCpu(sink: MetricSink, context: CheckContext, phases: BandwidthLog, processes: UsageSeries[]): void {
  const spans = spansOf(context.timeline, processes);
  setByScope(sink, context, phases, CPU.name, spans, coresOf);
  setByScope(sink, context, phases, BUSIEST_CPU.name, spans, busiestCores);
}

/** Returns the CPU time and the levels of the other resources in a part of the run, by metric. Times are in ns. */
export function resourcesBetween(context: CheckContext, from: number, until: number): Record<string, number> {
  const [{ facts, timeline }, values] = [context, {} as Record<string, number>];
  function set<Item extends { readonly member: string }>(
    name: string,
    items: Item[],
    measure: (all: Item[]) => number,
  ) {
    if (items.length > 0) values[name] = measure(items);
    for (const [scope, own] of byGroup(context, items)) values[`${scope}/${name}`] = measure(own);
  }
  const isInside = ({ time }: { readonly time: number }): boolean => time > from && time <= until;
  const spans = spansOf(timeline, completeCpu(facts.usage)).filter(isInside);
  set(CPU.name, spans, coresOf);
  set(BUSIEST_CPU.name, spans, busiestCores);
  for (const { field, level } of HELD_RESOURCES)
    set(level.name, pointsOf(facts.usage.of(field)).filter(isInside), levelOf);
  return values;
}

const lowestOf = (points: readonly UsagePoint[]): UsagePoint => points.reduce((a, b) => (b.low < a.low ? b : a));

/**
 * Returns the rate per second at which the floor rose in both the middle and the last third. The floor is what is never
 * given back later, so a sawtooth has a level one. Warm-up slows down, and a resized heap is a step in one third.
 */
function steadyRate(points: readonly UsagePoint[]): number {
  const floorAt = (thirds: number): UsagePoint => {
    const index = Math.round((thirds * (points.length - 1)) / 3);
    return { ...lowestOf(points.slice(index)), time: (points[index] as UsagePoint).time };
  };
  const slope = (from: UsagePoint, to: UsagePoint): number =>
    (NS_PER_SECOND * (to.low - from.low)) / (to.time - from.time);
  return Math.min(slope(floorAt(1), floorAt(2)), slope(floorAt(2), floorAt(3)));
}

/** Returns the points up to `until`, with the time of pauses subtracted from their timestamps. */
function whileRunning({ member, life, boot, points }: UsageSeries, timeline: Timeline, until: number): UsagePoint[] {
  const { pauses = [] } = timeline.actualUptimes.get(member)?.find((up) => up.life === life && up.boot === boot) ?? {};
  return points.flatMap((point) => {
    const begun = pauses.filter(({ from }) => from <= point.time);
    if (point.time > until || begun.some((pause) => pause.until > point.time)) return [];
    return { ...point, time: begun.reduce((time, pause) => time - (pause.until - pause.from), point.time) };
  });
}

function measureGrowth(
  sink: MetricSink,
  { timeline, plan }: CheckContext,
  { growth: { name } }: HeldResource,
  processes: readonly UsageSeries[],
  loadEnd: number,
): void {
  const durationOf = (points: readonly UsagePoint[]): number => (points.at(-1)?.time ?? 0) - (points[0]?.time ?? 0);
  const all = processes.map((process) => whileRunning(process, timeline, loadEnd));
  const rates = longLived(all, durationOf)
    .filter((points) => points.length >= MIN_SAMPLES && durationOf(points) >= MIN_GROWTH_SECONDS * NS_PER_SECOND)
    .map(steadyRate);
  if (rates.length > 0) sink.set(name, highest(rates));
  else sink.notDue(name, `no process was sampled for ${MIN_GROWTH_SECONDS} s of the load; ${lengthHint(plan)}`);
}

function measureRetention(
  sink: MetricSink,
  { faults }: Timeline,
  { retained }: HeldResource,
  processes: readonly UsageSeries[],
): void {
  if (retained === undefined) return;
  const { spec, samplesBefore } = retained;
  const start = faults.reduce((first, { from }) => Math.min(first, from), Number.POSITIVE_INFINITY);
  const end = faults.length === 0 ? start : highest(faults.map(({ until }) => until));
  const amounts = processes.flatMap(({ points }) => {
    const [before, after] = [points.filter(({ time }) => time < start), points.filter(({ time }) => time > end)];
    if (before.length < samplesBefore || after.length < MIN_SAMPLES) return [];
    const lowest = lowestOf(after.slice(-retained.lastSamples));
    // Stored data, a steady leak and the rest of the warm-up would have added this without any fault.
    const seconds = (lowest.time - (before.at(-1) as UsagePoint).time) / NS_PER_SECOND;
    const growth = seconds * Math.max(steadyRate(before), steadyRate(after));
    return lowest.low - highest(before.map(({ high }) => high)) - growth;
  });
  const tooShort = `no process was sampled for ${samplesBefore} s before the faults and ${MIN_SAMPLES} s after them`;
  if (amounts.length > 0) sink.set(spec.name, highest(amounts));
  else sink.notDue(spec.name, faults.length === 0 ? 'the run had no fault' : tooShort);
}
