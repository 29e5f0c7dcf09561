/** Keeps a trial within what a protocol with `hasFixedMembers` is made for. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { withDeadline } from '../../../harness/plan/make-plan.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

/** Restarts every member with its state. */
export function withFixedMembers(plan: Plan, catalog: PlanCatalog): Plan {
  const names = plan.channels.map(({ protocol }) => protocol);
  if (!catalog.protocols.some(({ name, hasFixedMembers }) => hasFixedMembers && names.includes(name))) return plan;
  return withDeadline({ ...plan, faults: plan.faults.map(keepingState) }, catalog.protocols);
}

function keepingState(fault: PlannedFault): PlannedFault {
  if (fault.type === 'leave') {
    const { id, origin = fault.type, targets, atMs, untilMs, rejoin } = fault;
    return { type: 'kill', id, origin, targets, atMs, untilMs, restart: rejoin ? 'with-state' : 'never' };
  }
  return 'restart' in fault && fault.restart === 'without-state' ? { ...fault, restart: 'with-state' } : fault;
}
