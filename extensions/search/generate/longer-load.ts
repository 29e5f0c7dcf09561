/** Continues a plan's load after its faults. Up to the old heal, the run stays the same. */

import type { Plan } from '../../../domain/model/plan.ts';
import { outlastsHeal } from '../../../domain/model/plans/liveness-core.ts';
import { MAX_VALUES_PER_OPERATION } from '../../../domain/model/workload.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { withDeadline, withRemovals } from '../../../harness/plan/make-plan.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { byzantineBehaviourOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { roundToMicros } from '../../../workloads/open-loop.ts';

export interface MoreLoad {
  readonly timeMs: number;
  /** The protocols that get it. */
  readonly channels: readonly string[];
  /** Defaults to each workload's default rate. */
  readonly ratePerSecond?: number | undefined;
}

/** Undefined if the plan would exceed the size limits. */
export function withLongerLoad(plan: Plan, more: MoreLoad, catalog: PlanCatalog): Plan | undefined {
  const { healAtMs } = plan.closing;
  const endMs = healAtMs + more.timeMs;
  const operations = [...plan.operations, ...laterOperations(plan, more, catalog)];
  if (endMs > PLAN_LIMITS.timeMs || operations.length > PLAN_LIMITS.operations) return undefined;
  const isNeverHealed = (fault: PlannedFault): boolean =>
    outlastsHeal(plan, fault) || (byzantineBehaviourOf(fault) !== undefined && fault.untilMs >= healAtMs);
  const faults = plan.faults.map((fault) => (isNeverHealed(fault) ? { ...fault, untilMs: endMs } : fault));
  return withDeadline(
    { ...plan, operations, faults, closing: { ...plan.closing, healAtMs: endMs } },
    catalog.protocols,
  );
}

function laterOperations(plan: Plan, more: MoreLoad, catalog: PlanCatalog): Plan['operations'] {
  const firstId = plan.operations.reduce((next, { id }) => Math.max(next, id + 1), 0);
  const { healAtMs } = plan.closing;
  const members = withRemovals(plan.members, plan.faults).map(({ name, removedAtMs }) => ({
    name,
    startAtMs: 0,
    removedAtMs: removedAtMs === undefined ? undefined : 0,
  }));
  return plan.workloads
    .flatMap(({ name, channel, ratePerSecond }) => {
      const workload = catalog.workloads.find((candidate) => candidate.name === name);
      if (workload === undefined || ratePerSecond === 0 || !more.channels.includes(channel)) return [];
      const planned = workload.plan({
        members,
        channel,
        ratePerSecond: more.ratePerSecond ?? workload.defaultRate(members.length),
        timeMs: more.timeMs,
        random: split(plan.seed, 'longer load', channel, name),
        firstSerial: firstId * MAX_VALUES_PER_OPERATION,
      });
      return planned.map((one) => ({ ...one, atMs: roundToMicros(healAtMs + one.atMs), workload: name, channel }));
    })
    .sort((a, b) => a.atMs - b.atMs)
    .map((operation, index) => ({ id: firstId + index, ...operation }));
}
