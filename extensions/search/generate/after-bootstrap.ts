/**
 * With production timeouts, a cluster takes longer to form than most plans last. Nobody has to detect the crash of a
 * member that never joined, and a cluster that loses its founder never forms.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { shiftFaults } from '../../../harness/plan/fault-shift.ts';
import { withDeadline } from '../../../harness/plan/make-plan.ts';
import { losesState } from '../../../nemesis/registry.ts';
import { withFaults } from '../shrink/smaller-plan.ts';

/** Covers Akka's seed timeout of 5 s, and one retry of a join after 10 s. */
const BOOTSTRAP_MS = 16_000;

/** Delays the faults and the load, if a member would otherwise lose its state before the cluster has formed. */
export function withLossesAfterBootstrap(plan: Plan, catalog: PlanCatalog): Plan {
  if (!plan.faults.some((fault) => losesState(fault) && fault.atMs < BOOTSTRAP_MS)) return plan;
  return withLead(plan, BOOTSTRAP_MS, catalog);
}

/** Delays the faults and the load by `leadMs`. */
export function withLead(plan: Plan, leadMs: number, catalog: PlanCatalog): Plan {
  const { healAtMs } = plan.closing;
  const delayed = {
    ...withFaults(plan, shiftFaults(plan.faults, healAtMs, leadMs)),
    operations: plan.operations.map((operation) => ({ ...operation, atMs: operation.atMs + leadMs })),
    closing: { ...plan.closing, healAtMs: healAtMs + leadMs },
  };
  return withDeadline(delayed, catalog.protocols);
}
