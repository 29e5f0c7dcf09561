/**
 * The intervals before the heal in which a cluster must recover: from its start or one fault until the next fault.
 * The final checks do not see them, and a later fault, such as a restart, may repair what was wrong in them.
 */

import type { CheckContext } from '../../../harness/facts/checker.ts';
import { type Intervals, mergeIntervals } from '../../../harness/facts/timeline/intervals.ts';
import { hasFeature } from '../../../harness/model/plans/plan-features.ts';
import { NS_PER_MS } from '../../../harness/util/time-units.ts';
import { drainMs } from '../../../nemesis/registry.ts';
import type { BoundBefore } from './earlier-bounds.ts';
import type { Exemptions } from './exemptions.ts';
import { timingMarginMs } from './fault-free-intervals.ts';

/**
 * Returns those that outlast the bound, in ns. In them no fault is active, no member is exempt, and none starts, stops
 * or waits for its restart.
 */
export function recoveryIntervals(context: CheckContext, boundBefore: BoundBefore, exemptions: Exemptions): Intervals {
  const { plan, timeline, conditions } = context;
  const { healedAt } = timeline;
  if (!hasFeature(plan, 'recovery-between-faults') || healedAt === undefined || timeline.faults.length === 0) return [];
  const drainsNs = new Map(plan.faults.map((fault) => [fault.id, drainMs(fault) * NS_PER_MS]));
  const firstFaultAt = timeline.faults.reduce((first, { from }) => Math.min(first, from), healedAt);
  const marginNs = Math.max(conditions.schedulingMs, timingMarginMs(context)) * NS_PER_MS;
  const disturbed: Intervals = [
    // Bounds do not allow for the spread of preloaded keys.
    [0, plan.preload === undefined ? 0 : firstFaultAt],
    ...timeline.faults.map(({ id, from, until }) => [from, until + (drainsNs.get(id) ?? 0)] as const),
    ...plan.members.flatMap(({ name, startAtMs }) => absencesOf(context, name, startAtMs * NS_PER_MS)),
    ...plan.members.flatMap(({ name }) => maintenanceOf(context, name)),
    ...exemptions.ofAny,
    [healedAt, Infinity],
  ];
  const merged = mergeIntervals(disturbed.map(([from, until]) => [from, until + marginNs]));
  return merged
    .map(([, from], index) => [from, merged[index + 1]?.[0] ?? 0] as const)
    .filter(([from, until]) => until - from > boundBefore(from) * NS_PER_MS);
}

/** A member that never returns disturbs the others only until it has exited. */
function absencesOf({ timeline }: CheckContext, member: string, launchedAt: number): Intervals {
  const uptimes = timeline.uptimes.get(member) ?? [];
  const upAt = uptimes[0]?.from ?? Infinity;
  return [
    [Math.min(launchedAt, upAt), upAt],
    ...uptimes.map(({ until, leftAt = until }, boot) => [leftAt, uptimes[boot + 1]?.from ?? until] as const),
  ];
}

/** An operator step, such as an eviction, may be meant to last until a later one undoes it. */
function maintenanceOf({ plan }: CheckContext, member: string): Intervals {
  const steps = plan.faults.filter((fault) => fault.type === 'operator' && fault.targets.includes(member));
  const times = steps.map(({ atMs }) => atMs * NS_PER_MS);
  return times.length === 0 ? [] : [[Math.min(...times), Math.max(...times)]];
}
