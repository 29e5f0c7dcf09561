/** The shrinker's test oracle: whether a plan violates a property in the simulator. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { checkPlan, type PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { type AnyProtocol, type Data, settingsOf } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import { type AnyTrialDependencies, runTrialOrUnknown, violatedProperties } from '../trial.ts';

/**
 * Returns the violated properties with their witnesses; none if the plan is malformed. `isFull`: the run has no early
 * exit.
 */
export function violationsBy(
  plan: Plan,
  deps: AnyTrialDependencies,
  catalog: PlanCatalog,
  isFull = false,
): readonly PropertyResult[] {
  try {
    checkPlan(plan, catalog, 'the plan');
  } catch (error) {
    if (error instanceof UserError) return [];
    throw error;
  }
  return violatedProperties(runTrialOrUnknown(plan, deps, { isFull }).properties);
}

/** Returns a lookup of each protocol's quick-profile settings, which the shrinker restores where it can. */
export function quickSettings(protocols: ReadonlyMap<string, AnyProtocol>) {
  return (name: string): Readonly<Record<string, Data>> | undefined => {
    const protocol = protocols.get(name);
    return protocol === undefined ? undefined : settingsOf<Record<string, Data>>(protocol.settings, 'quick');
  };
}

/** Returns a lookup of each protocol's Byzantine behaviours, which the shrinker tries instead of the planned one. */
export function behaviourLookup(protocols: ReadonlyMap<string, AnyProtocol>) {
  return (name: string): readonly string[] => Object.keys(protocols.get(name)?.byzantineBehaviours ?? {});
}
