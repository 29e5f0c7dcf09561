/** How many members a plan leaves to compare. */

import type { Plan } from '../../../domain/model/plan.ts';
import { nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isPermanent, type PlannedFault } from '../../../nemesis/registry.ts';

/**
 * Returns the members that never return. A fault that targets a role lists all members but removes one, for which its
 * id stands.
 */
export const lostBy = (faults: readonly PlannedFault[]): Set<string> =>
  new Set(faults.filter(isPermanent).flatMap((fault) => (fault.role === undefined ? targetsOf(fault) : fault.id)));

/** Whether two members run at the end and are healed, or the only one. Otherwise the plan cannot be checked. */
export function hasSurvivors(plan: Plan): boolean {
  const lost = new Set([...lostBy(plan.faults), ...nonCoreMembers(plan)]);
  return plan.members.length - lost.size >= Math.min(2, plan.members.length);
}
