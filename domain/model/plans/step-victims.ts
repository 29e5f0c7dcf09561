/** Says whom the steps of a plan will hit, where their words leave that open. */
import { type PlannedStep, singleSteps } from './steps.ts';

/**
 * Such as `partition follower hits one follower`. A role without an amount, and a fault without targets, mean more
 * members in some flags.
 */
export function describeImpliedVictims(steps: readonly PlannedStep[] | undefined): string[] {
  const texts = singleSteps(steps).flatMap((step) => {
    if (step.type !== 'inject' || step.faults.length === 0 || !step.select || 'shape' in step.select) return [];
    const { role, howMany } = step.select.members;
    const isStated = step.text.toLowerCase().includes(role === undefined ? ' one' : `one ${role}`);
    return howMany === 'one' && !isStated ? `${step.text} hits one ${role ?? 'member'}` : [];
  });
  return [...new Set(texts)];
}
