/**
 * Finds when faults were active, and the fault-free intervals between them. Kills and leaves do not
 * count as disturbances: nothing is required of a member that is down, and the others stay connected.
 */

import { downAt } from '../../../domain/facts/membership/durations.ts';
import { isEmptyExtent } from '../../../domain/facts/timeline/fault-extents.ts';
import { type Intervals, mergeIntervals, overlaps } from '../../../domain/facts/timeline/intervals.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import { hasExactTimes, plannedAbsences } from '../../../domain/model/claims/conditions.ts';
import type { PlanWithoutOps } from '../../../domain/model/plan.ts';
import { coreIsolatedSince, outlastsHeal } from '../../../domain/model/plans/liveness-core.ts';
import { FAULT_MARGIN_MS } from '../../../domain/model/recorded/applied-faults.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { PlannedEffect } from '../../../impl/protocol.ts';
import { linksOf, targetsOf, withLinks } from '../../../nemesis/contract/fault.ts';
import { isFounding } from '../../../nemesis/discovery.ts';
import {
  byzantineBehaviourOf,
  drainMs,
  effectOf,
  endsProcesses,
  type PlannedFault,
} from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';

export { type Intervals, mergeIntervals };

/**
 * Returns the uncertainty of a fault's start and end times. On real clusters, faults are switched by messages to the
 * processes.
 */
export function timingMarginMs(context: Parameters<typeof hasExactTimes>[0]): number {
  if (hasExactTimes(context)) return 0;
  // A search of a simulated system reads views less often, and sees each change that much later.
  return FAULT_MARGIN_MS + (context.cluster === 'sim' ? (context.plan.viewEveryMs ?? 0) : 0);
}

function affectsOnly(fault: PlannedFault, member: string): boolean {
  const links = linksOf(fault);
  if (links === undefined) return targetsOf(fault).every((target) => target === member);
  if (links === 'all') return false;
  return links.every((block) =>
    block.from.every((from) => from === member || block.to.every((to) => to === member || to === from)),
  );
}

function disturbs(fault: PlannedFault, except: string | undefined): boolean {
  if (endsProcesses(fault) || isFounding(fault) || byzantineBehaviourOf(fault) !== undefined) return false;
  if (effectOf(fault).isPassive) return false;
  return except === undefined || !affectsOnly(fault, except);
}

/** The interval (ns) in which a fault affects running members, with its margins. */
export interface Impairment {
  readonly from: number;
  readonly until: number;
  readonly effect: PlannedEffect;
  /** If known, the only members whose messages it affected. */
  readonly members?: readonly string[] | undefined;
}

const intervalsOf = (all: readonly Impairment[]): Intervals =>
  mergeIntervals(all.map(({ from, until }) => [from, until]));

/** Returns the intervals (ns) of all impairments, however mild. */
export const disturbances = (...args: Parameters<typeof impairments>): Intervals => intervalsOf(impairments(...args));
export const plannedDisturbances = (...args: Parameters<typeof plannedImpairments>): Intervals =>
  intervalsOf(plannedImpairments(...args));

/** Returns when faults affected members other than `except`, widened by `marginMs` on both sides. */
export function impairments(plan: PlanWithoutOps, timeline: Timeline, marginMs: number, except?: string): Impairment[] {
  const planned = new Map(plan.faults.map((fault) => [fault.id, fault]));
  const startOf = ({ id }: PlannedFault) => timeline.faults.find((window) => window.id === id)?.from ?? Infinity;
  const coreIsolatedAt = coreIsolatedSince(plan, startOf);
  const found: Impairment[] = [];
  for (const window of timeline.faults) {
    const fault = planned.get(window.id);
    if (fault === undefined || !disturbs(fault, except)) continue;
    // A fault that never heals disturbs the members that do heal (the liveness core) until no other member can reach
    // them.
    const until = outlastsHeal(plan, fault) ? Math.min(coreIsolatedAt, window.until) : window.until;
    const extent = timeline.extentOf(fault.id);
    if (until <= window.from || isEmptyExtent(extent)) continue;
    if (extent.links && !disturbs(withLinks(fault, extent.links), except)) continue;
    found.push({
      from: Math.max(window.from, extent.from) - marginMs * NS_PER_MS,
      until: Math.min(until + (marginMs + drainMs(fault)) * NS_PER_MS, extent.until + marginMs * NS_PER_MS),
      ...(extent.links && { members: extent.links.flatMap(({ from }) => from) }),
      effect: effectOf(fault),
    });
  }
  return found;
}

/** Like `impairments`, but from the planned times instead of the recorded ones. */
export function plannedImpairments(plan: PlanWithoutOps, marginMs: number, except?: string): Impairment[] {
  const found: Impairment[] = [];
  const coreIsolatedMs = coreIsolatedSince(plan, ({ atMs }) => atMs);
  for (const fault of plan.faults) {
    if (!disturbs(fault, except)) continue;
    const untilMs = Math.min(fault.untilMs, outlastsHeal(plan, fault) ? coreIsolatedMs : plan.closing.healAtMs);
    if (untilMs <= fault.atMs) continue;
    found.push({
      from: (fault.atMs - marginMs) * NS_PER_MS,
      until: (untilMs + marginMs + drainMs(fault)) * NS_PER_MS,
      effect: effectOf(fault),
    });
  }
  return found;
}

/**
 * Returns the intervals (ns) in which any of the members was down or leaving, including the time before its first boot.
 */
export function downtimes(timeline: Timeline, members: ReadonlySet<string>): Intervals {
  const intervals: [from: number, until: number][] = [];
  for (const [member, uptimes] of timeline.uptimes) {
    if (!members.has(member)) continue;
    let downFrom = Number.NEGATIVE_INFINITY;
    for (const uptime of uptimes) {
      if (uptime.from > downFrom) intervals.push([downFrom, uptime.from]);
      downFrom = downAt(uptime);
    }
    if (downFrom < Number.POSITIVE_INFINITY) intervals.push([downFrom, Number.POSITIVE_INFINITY]);
  }
  return mergeIntervals(intervals);
}

/**
 * Returns the intervals in which members were down together although the plan kills them one at a time, because one was
 * slow to restart. Fault tolerance depends on how many are down, so claims evaluated for the plan do not cover these
 * intervals.
 */
export function unplannedDowntimes(plan: PlanWithoutOps, timeline: Timeline): Intervals {
  const distinct = new Map(plannedAbsences(plan).map((indexes) => [indexes.join(), indexes]));
  const planned = [...distinct.values()].map((indexes) => new Set(indexes.map((index) => plan.members[index]?.name)));
  const down = plan.members.map(({ name }) => [name, downtimes(timeline, new Set([name]))] as const);
  const times = [...new Set(down.flatMap(([, intervals]) => intervals.flat()))].sort((a, b) => a - b);
  return mergeIntervals(
    times.flatMap((from, i) => {
      const until = times[i + 1];
      if (until === undefined) return [];
      const downNow = down.filter(([, intervals]) => overlaps(intervals, from, from));
      const isPlanned = downNow.length < 2 || planned.some((set) => downNow.every(([name]) => set.has(name)));
      return isPlanned ? [] : [[from, until] as const];
    }),
  );
}

/** Returns the index of the first interval that ends after the time, or their number if none does. */
export const firstEndingAfter = (intervals: Intervals, time: number): number =>
  countBefore(intervals.length, (index) => (intervals[index]?.[1] ?? 0) <= time);

/** Returns the total length of the intervals within [0, end]. */
export function coveredLength(intervals: Intervals, end: number): number {
  return intervals.reduce((sum, [from, until]) => sum + Math.max(0, Math.min(until, end) - Math.max(from, 0)), 0);
}

/**
 * Returns the start of the earliest gap of `length` ns between the intervals, within [from, until]. Undefined if there
 * is none.
 */
export function firstGapStart(intervals: Intervals, from: number, until: number, length: number): number | undefined {
  let start = from;
  for (let index = firstEndingAfter(intervals, from); index < intervals.length; index++) {
    const { 0: gapEnd, 1: nextStart } = intervals[index] as Intervals[number];
    if (start + length <= gapEnd) break;
    start = nextStart;
  }
  return start + length <= until ? start : undefined;
}
