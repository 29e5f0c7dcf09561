/**
 * The last step of every generated plan, whatever its subject and strategy: what a search adds once the faults are
 * chosen.
 */

import { isProgram, isSystem } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { withApiCalls } from '../api/sample-calls.ts';
import { withIdleCheck } from './idle-check.ts';
import type { TrialSpace } from './trial-space.ts';

export interface FinishContext {
  /** The protocols or the system that the members run. */
  readonly subjects: readonly AnyDeclaration[];
  readonly catalog: PlanCatalog;
  readonly isSimulated: boolean;
  /** Empty in a search of real processes. */
  readonly space: Partial<TrialSpace>;
}

/** Whether members run a library or a system in the simulator. */
export const isService = ({ subjects, isSimulated, space }: FinishContext): boolean =>
  isSimulated && space.program === undefined && subjects.some((one) => isProgram(one) || isSystem(one));

/** Applied in order. Each draws from a random stream of its own. */
const STEPS: readonly ((plan: Plan, context: FinishContext) => Plan)[] = [
  (plan, { space, catalog }) => withApiCalls(plan, space.api, catalog),
  (plan, context) => (isService(context) ? withEndAfterDetection(plan) : plan),
  (plan, context) => withIdleCheck(plan, context, isService(context)),
];

export const finishPlan = (plan: Plan, context: FinishContext): Plan =>
  STEPS.reduce((current, step) => step(current, context), plan);

/** A service may crash some time after its view has changed. This covers the common timeout of 10 s. */
const AFTER_DETECTION_MS = 12_000;
/** The fraction of plans that wait out the bound, for failures that come later still. */
const FULL_WAIT_FRACTION = 0.1;

/**
 * Shortens most trials of a service. With production timeouts the detection bound is minutes, and waiting it out after
 * all members have detected a crash would be most of a search. The plan records this, so that `nemesis` and `shrink`
 * end the run at the same time.
 */
function withEndAfterDetection(plan: Plan): Plan {
  if (split(plan.seed, 'full wait').next() < FULL_WAIT_FRACTION) return plan;
  return { ...plan, closing: { ...plan.closing, afterDetectionMs: AFTER_DETECTION_MS } };
}
