/** Test support: the oracle's answer as names. */
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import type { TrialDependencies } from '../../../harness/run/analyzer.ts';
import { violationsBy } from './oracle.ts';

/** Returns the distinct names of the properties that the plan violates; none if the plan is malformed. */
export function violatedBy(plan: Plan, deps: TrialDependencies, catalog: PlanCatalog): readonly string[] {
  return [...new Set(violationsBy(plan, deps, catalog).map((property) => property.name))];
}
