/** Validates what the schema of a plan's steps cannot. */

import type { Plan } from '../../../domain/model/plan.ts';
import { STEP_LIMITS, singleSteps, stepKey } from '../../../domain/model/plans/steps.ts';
import type { FaultProblem } from '../../../nemesis/contract/nemesis.ts';

/** The schema is recursive, so this comes before it. */
export function isTooDeep(steps: unknown, depth = 1): boolean {
  if (!Array.isArray(steps)) return false;
  const branches = steps.flatMap((step) => step?.branches ?? []);
  return depth > STEP_LIMITS.depth || branches.some((branch) => isTooDeep(branch, depth + 1));
}

export function stepsProblem({ steps, faults, closing }: Plan): FaultProblem | undefined {
  if (steps === undefined) return undefined;
  const problem = (what: string, given: string | undefined, hint: string) => ({ at: 'steps', what, given, hint });
  if (closing.core !== undefined) return problem('cannot be combined with closing.core', undefined, 'remove it');
  const [unused, keys] = [new Set(faults.map(({ id }) => id)), new Set<string>()];
  for (const step of singleSteps(steps)) {
    const key = stepKey(step.type, step);
    if (keys.has(key)) return problem('have a position twice', step.step, 'give each step its own');
    keys.add(key);
    const unknown = step.type === 'inject' ? step.faults.find((id) => !unused.delete(id)) : undefined;
    if (unknown !== undefined) return problem('inject an unknown fault, or one twice', unknown, 'use each id once');
  }
  const [first] = unused;
  return first === undefined ? undefined : problem('never inject a fault', first, 'add it to a step, or remove it');
}
