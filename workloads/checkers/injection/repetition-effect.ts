/** A short fault may meet no message. Among repetitions that mostly had an effect, that leaves nothing untested. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import { stepsByFault } from '../../../domain/model/plans/steps.ts';
import { linksOf } from '../../../nemesis/contract/fault.ts';
import { kindOf, type PlannedFault } from '../../../nemesis/registry.ts';

/** Returns the repetitions that affected nothing, where more than half of their series did. */
export function idleRepetitions({ plan, facts }: CheckContext): PlannedFault[] {
  const steps = stepsByFault(plan.steps);
  const seriesOf = (fault: PlannedFault): string => {
    const step = steps.get(fault.id);
    // Each branch has too few repetitions to tell chance from a fault that cannot work.
    if (step?.choice !== undefined && linksOf(fault) !== undefined) return step.choice;
    if (step !== undefined) return `${step.step} ${step.faults.indexOf(fault.id)}`;
    // The steps of a deployment are no repetitions.
    if (fault.after !== undefined) return fault.id;
    const strength = fault.type === 'partition' ? fault.shape : kindOf(fault).strength(fault);
    return `${fault.type} ${strength} ${fault.transport} ${fault.ports} ${fault.server} ${fault.untilMs - fault.atMs}`;
  };
  // step-effect.ts and role-effect.ts have the rules for the others.
  const counted = plan.faults.filter((fault) => !isOperatorFault(fault) && fault.found?.members.length !== 0);
  return [...Map.groupBy(counted, seriesOf).values()].flatMap((series) => {
    const idle = series.filter(({ id }) => (facts.effects?.[id]?.[1] ?? 0) === 0);
    return 2 * idle.length < series.length ? idle : [];
  });
}
