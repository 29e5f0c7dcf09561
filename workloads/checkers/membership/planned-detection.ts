/** Decides from the plan alone whether members stay down for long enough that a late detection would show. */

import type { PlanContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { hasExactTimes } from '../../../domain/model/claims/conditions.ts';
import type { PlanWithoutOps } from '../../../domain/model/plan.ts';
import { listingOf } from '../../../domain/model/plans/groups.ts';
import { nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isDiscovery } from '../../../nemesis/discovery.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import {
  byzantineOn,
  endsProcesses,
  isGraceful,
  isMaintenance,
  isPermanent,
  losesState,
  processEndOf,
} from '../../../nemesis/registry.ts';
import { formatDuration } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { BoundClock, wideningOf } from '../common/bound-clock.ts';
import { plannedImpairments, timingMarginMs } from '../common/fault-free-intervals.ts';
import { withoutWallClocks } from '../common/mild-faults.ts';

/** On real clusters, a planned downtime must exceed the bound by this much to be long enough in the actual run. */
export const REAL_PLAN_MARGIN_MS = 1500;

/** Whether other members have to detect that this fault has ended its targets. */
export const needsDetection = (fault: PlannedFault): boolean =>
  endsProcesses(fault) && !isMaintenance(fault) && processEndOf(fault)?.runsOn !== true;

/** Returns the planned time by which a target of the fault must have been detected, if it is still down. */
export function detectionDueMs(
  context: PlanContext,
  channel: CheckedChannel,
  fault: PlannedFault,
  target?: string,
): number {
  return dueTimesOf(context, channel, target)(fault);
}

function dueTimesOf(context: PlanContext, channel: CheckedChannel, target?: string): (fault: PlannedFault) => number {
  const others = withoutWallClocks(plannedImpairments(context.plan, timingMarginMs(context), target));
  const clock = new BoundClock(others, wideningOf(context.conditions, channel, 'detection', 'detectionMs'));
  return ({ atMs }) => clock.windowFrom(atMs * NS_PER_MS, neededMs(context, channel)).deadline / NS_PER_MS;
}

const neededMs = (context: PlanContext, { bounds }: CheckedChannel): number =>
  (bounds.detectionMs ?? 0) + (hasExactTimes(context) ? 0 : REAL_PLAN_MARGIN_MS);

/** Returns why the plan requires no member to detect a crash, or undefined if it does require one. */
export function whyNoDetectionRequired(
  context: PlanContext,
  channel: CheckedChannel,
  reportsLives: boolean,
): string | undefined {
  const { plan } = context;
  const { healAtMs, deadlineMs } = plan.closing;
  const { detectionMs: boundMs = 0 } = channel.bounds;
  const byzantineMembers = byzantineOn(plan.faults, channel.name);
  const dueTimes = new Map<string, (fault: PlannedFault) => number>();
  let [isPlanned, isLong, isDue] = [false, false, false];
  for (const fault of plan.faults.filter(needsDetection)) {
    const isLasting = reportsLives ? losesState(fault) : isPermanent(fault) && isGraceful(fault);
    const untilMs = isLasting ? healAtMs + deadlineMs : Math.min(fault.untilMs, healAtMs);
    for (const target of targetsOf(fault)) {
      if (byzantineMembers.has(target)) continue;
      isPlanned = true;
      if (untilMs - fault.atMs < neededMs(context, channel)) continue;
      isLong = true;
      const dueMs = dueTimes.getOrInsertComputed(target, () => dueTimesOf(context, channel, target))(fault);
      if (dueMs > untilMs) continue;
      isDue = true;
      const times = { knownMs: fault.atMs - boundMs, downMs: fault.atMs, dueMs };
      if (hasRequiredObserver(plan, byzantineMembers, target, times)) return undefined;
    }
  }
  if (!isPlanned && channel.isSystem && byzantineMembers.size > 0 && plan.faults.some(needsDetection))
    return 'only Byzantine members crash';
  if (!isPlanned) return 'no crash planned';
  const bound = `the detection bound is ${formatDuration(boundMs)}`;
  if (isDue) return `${bound}, and no observer of the crashed member was up that long`;
  return `${bound}, and ${isLong ? 'other faults extended it beyond the restart' : 'no member was down that long'}`;
}

/**
 * Returns whether the plan has an observer that knows the target before the crash and stays up until the deadline. If
 * either member started only just before the crash, or had wrong seeds, the observer may not know the target yet.
 */
function hasRequiredObserver(
  plan: PlanWithoutOps,
  byzantineMembers: ReadonlySet<string>,
  target: string,
  { knownMs, downMs, dueMs }: { readonly knownMs: number; readonly downMs: number; readonly dueMs: number },
): boolean {
  const nonCore = new Set(nonCoreMembers(plan));
  const isDown = (name: string, fromMs: number, untilMs: number): boolean =>
    plan.members.some((member) => member.name === name && member.startAtMs > Math.max(0, fromMs)) ||
    plan.faults.some(
      (fault) =>
        endsProcesses(fault) &&
        targetsOf(fault).includes(name) &&
        fault.atMs < untilMs &&
        (fault.untilMs > fromMs || isPermanent(fault)),
    );
  const lists = listingOf(plan);
  const isObserver = (name: string): boolean =>
    name !== target && lists(name, target) && !byzantineMembers.has(name) && !nonCore.has(name);
  const mayBeAlone = plan.faults.some((fault) => isDiscovery(fault) && fault.atMs < downMs && fault.untilMs > knownMs);
  return (
    !mayBeAlone &&
    !isDown(target, knownMs, downMs) &&
    plan.members.some(({ name }) => isObserver(name) && !isDown(name, knownMs, dueMs))
  );
}
