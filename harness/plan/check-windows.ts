/**
 * Compares a plan's fault windows with the time that the checkers need, and lets a run extend those that may be too
 * short.
 */

import type { PlanContext } from '../../domain/facts/checker.ts';
import { type CheckedChannel, checkedChannels } from '../../domain/model/claims/channel-claims.ts';
import { conditionsOf, conditionsWithin, plannedKinds } from '../../domain/model/claims/conditions.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { singleSteps, stepsByFault } from '../../domain/model/plans/steps.ts';
import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { originOf, targetsOf } from '../../nemesis/contract/fault.ts';
import { PLAN_LIMITS } from '../../nemesis/contract/plan-limits.ts';
import { hitsColdStart, isFounding } from '../../nemesis/discovery.ts';
import { drainMs, effectOf, isGraceful, isPermanent, type PlannedFault } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import {
  coveredLength,
  mergeIntervals,
  plannedImpairments,
  timingMarginMs,
} from '../../workloads/checkers/common/fault-free-intervals.ts';
import { falsePositiveScaleMs, isMild, severeIntervals } from '../../workloads/checkers/common/mild-faults.ts';
import {
  detectionDueMs,
  needsDetection,
  REAL_PLAN_MARGIN_MS,
} from '../../workloads/checkers/membership/planned-detection.ts';

/** A property that a fault is meant to test, and that the plan may end too early to decide. */
export interface ShortWindow {
  readonly property: 'detection' | 'accuracy';
  readonly fault: PlannedFault;
  /** For detection, the downtime. For accuracy, the time without severe faults. */
  readonly plannedMs: number;
  readonly neededMs: number;
}

function contextOf(plan: Plan, protocols: readonly AnyDeclaration[], cluster: string): PlanContext {
  const conditions = conditionsOf(plan, cluster);
  const channels = checkedChannels(plan, conditions, protocols);
  return { plan, planned: plannedKinds(plan.operations), cluster, conditions, channels };
}

/** Whether the protocol guarantees the property if this fault is the only one. */
function isClaimedUnder(
  { plan, conditions }: PlanContext,
  channel: CheckedChannel,
  property: PropertyName,
  fault: PlannedFault,
): boolean {
  const claim = channel.claims.find((one) => one.property === property && one.strength !== 'none');
  // A fault that aims at a role lists all its candidates.
  const resolved = fault.role === undefined ? fault : { ...fault, targets: targetsOf(fault).slice(0, 1) };
  const alone = conditionsWithin(conditions, { ...plan, faults: [resolved] });
  return claim !== undefined && claim.beyond?.(channel.plan.settings, alone) === undefined;
}

/**
 * Returns the last temporary crash of each nemesis. Extending an earlier one would take more members down together than
 * planned.
 */
function lastCrashes({ faults }: PlanContext['plan']): PlannedFault[] {
  const crashes = faults.filter(
    (fault) => needsDetection(fault) && !isGraceful(fault) && !isPermanent(fault) && fault.after === undefined,
  );
  return [...new Map(crashes.toSorted((a, b) => a.atMs - b.atMs).map((fault) => [originOf(fault), fault])).values()];
}

function shortCrashes(context: PlanContext, channel: CheckedChannel): ShortWindow[] {
  if (channel.bounds.detectionMs === undefined) return [];
  const neededMs = (fault: PlannedFault): number => detectionDueMs(context, channel, fault) - fault.atMs;
  const crashes = lastCrashes(context.plan)
    .filter((fault) => isClaimedUnder(context, channel, 'detection', fault))
    .map((fault): ShortWindow => {
      const plannedMs = fault.untilMs + (fault.extendMs ?? 0) - fault.atMs;
      return { property: 'detection', fault, plannedMs, neededMs: neededMs(fault) };
    });
  // One crash that lasts long enough tests the detector.
  const isTested = context.plan.faults.some(isPermanent) || crashes.some((one) => one.plannedMs >= one.neededMs);
  return isTested ? [] : crashes.slice(0, 1);
}

/** Only the longest crash matters. One without a duration may outlast a wait, whose length no plan knows. */
function shortStepCrashes(plan: Plan, protocols: readonly AnyDeclaration[], cluster: string): ShortWindow[] {
  const waits = singleSteps(plan.steps).filter((step) => step.type === 'wait');
  const stepOf = stepsByFault(plan.steps);
  const isCrash = (fault: PlannedFault): boolean => !isGraceful(fault) && effectOf(fault).process !== 'leave';
  const crashes = plan.faults.filter((fault) => needsDetection(fault) && isCrash(fault));
  const mayLast = (fault: PlannedFault): boolean => waits.length > 0 && stepOf.get(fault.id)?.forMs === undefined;
  if (waits.some(({ until }) => until === 'detected') || plan.faults.some(isPermanent) || crashes.some(mayLast))
    return [];
  const [longest] = crashes.toSorted((a, b) => b.untilMs - b.atMs - (a.untilMs - a.atMs));
  if (longest === undefined) return [];
  // The other faults list their candidates and earliest times, which would inflate the bound.
  const alone = { ...longest, targets: targetsOf(longest).slice(0, 1) };
  const context = contextOf({ ...plan, faults: [alone] }, protocols, cluster);
  return context.channels.flatMap((channel) => shortCrashes(context, channel));
}

/** A mild fault tests that it causes no false positive, which takes as long as a suspicion can last. */
function shortMildFaults(context: PlanContext, channel: CheckedChannel): ShortWindow[] {
  const { plan } = context;
  const { refutationMs } = channel.bounds;
  if (refutationMs === undefined) return [];
  const all = plannedImpairments(plan, timingMarginMs(context));
  const scaleMs = falsePositiveScaleMs(channel, refutationMs);
  const mild = all.find(({ effect }) => isMild([effect], scaleMs));
  const fault = plan.faults.find(({ id }) => id === mild?.effect.fault);
  if (fault === undefined || !isClaimedUnder(context, channel, 'accuracy', fault)) return [];
  const exempt = mergeIntervals(
    severeIntervals(all, scaleMs).map(([from, until]) => [from, until + refutationMs * NS_PER_MS]),
  );
  const plannedMs = plan.closing.healAtMs - coveredLength(exempt, plan.closing.healAtMs * NS_PER_MS) / NS_PER_MS;
  return plannedMs < refutationMs ? [{ property: 'accuracy', fault, plannedMs, neededMs: refutationMs }] : [];
}

/** Plans do not depend on the backend, so the default has the bounds of real hosts, which are the longest. */
export function shortWindows(plan: Plan, protocols: readonly AnyDeclaration[], cluster = 'local'): ShortWindow[] {
  if (plan.steps !== undefined) return shortStepCrashes(plan, protocols, cluster);
  const context = contextOf(plan, protocols, cluster);
  return context.channels.flatMap((channel) => [
    ...shortCrashes(context, channel),
    ...shortMildFaults(context, channel),
  ]);
}

/**
 * Lets each last crash go on until its bounds have passed after all other faults, if it is still undetected at its
 * planned end.
 */
export function withExtendedCrashes(plan: Plan, protocols: readonly AnyDeclaration[]): Plan {
  const crashes = lastCrashes(plan);
  if (crashes.length === 0) return plan;
  const context = contextOf(plan, protocols, 'local');
  const { healAtMs, extendMs: stepsMs = 0 } = plan.closing;
  const endOf = (fault: PlannedFault): number =>
    fault.after === undefined ? fault.untilMs + drainMs(fault) : healAtMs + stepsMs;
  const extended = (crash: PlannedFault): PlannedFault => {
    const boundsMs = context.channels.flatMap((channel) =>
      (['detection', 'failover'] as const).flatMap((property) =>
        isClaimedUnder(context, channel, property, crash) ? (channel.bounds[`${property}Ms`] ?? []) : [],
      ),
    );
    const quietMs = plan.faults.reduce(
      (last, other) => (other === crash ? last : Math.max(last, endOf(other))),
      crash.atMs,
    );
    const dueMs = quietMs + Math.max(...boundsMs) + timingMarginMs(context) + REAL_PLAN_MARGIN_MS;
    const extendMs = Math.ceil(Math.min(dueMs, PLAN_LIMITS.timeMs) - crash.untilMs);
    return extendMs > 0 ? { ...crash, extendMs } : crash;
  };
  return { ...plan, faults: plan.faults.map((fault) => (crashes.includes(fault) ? extended(fault) : fault)) };
}

/**
 * Lets the load last until the steps of a deployment are done. Other faults may hold all of them up, so they get its
 * length once more. If `defaultMs` is longer than the plan, they get as long as in a plan of that length.
 */
export function withExtendedSteps(plan: Plan, defaultMs = 0): Plan {
  const { closing, faults } = plan;
  if (faults.every(({ after }) => after === undefined)) return plan;
  const extendMs = Math.min(2 * Math.max(closing.healAtMs, defaultMs), PLAN_LIMITS.timeMs) - closing.healAtMs;
  return { ...plan, closing: { ...closing, extendMs } };
}

/**
 * Postpones a crash that would come while wrong seeds keep the cluster from forming: nobody detects a member that it
 * never knew.
 */
export function withCrashesAfterJoin(plan: Plan): Plan {
  const coldStart = plan.faults.find((fault) => hitsColdStart(fault) && !isFounding(fault));
  if (coldStart === undefined) return plan;
  const early = lastCrashes(plan).filter(
    ({ atMs, untilMs }) => atMs <= coldStart.untilMs && coldStart.untilMs < untilMs,
  );
  // Members get half of the remaining window to join.
  const postponed = (crash: PlannedFault) => ({ ...crash, atMs: Math.floor((coldStart.untilMs + crash.untilMs) / 2) });
  return { ...plan, faults: plan.faults.map((fault) => (early.includes(fault) ? postponed(fault) : fault)) };
}
