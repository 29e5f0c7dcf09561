/** A repeated fault on a role may begin while no member has it, as in the election that the last repetition caused. */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

const foundNobody = ({ found }: PlannedFault): boolean => found?.members.length === 0;

/**
 * Returns the repetitions that found no member and leave the run conclusive. At least half of a fault's repetitions
 * must have found one, and some member must have had the role afterwards: a role that stays vacant may be a failure.
 */
export function skippedRepetitions({ plan, facts, timeline }: CheckContext): PlannedFault[] {
  if (!plan.faults.some(foundNobody)) return [];
  const periods = [...facts.roleChanges.values()].flatMap((changes) => changes.periods(timeline));
  const wasHeldLater = ({ found, untilMs }: PlannedFault): boolean =>
    periods.some((period) => period.role === found?.role && period.untilMs > untilMs);
  const repetitions = Map.groupBy(
    plan.faults,
    (fault) => `${fault.type} ${isOperatorFault(fault) ? fault.step : ''} ${fault.found?.role}`,
  );
  return [...repetitions.values()].flatMap((all) => {
    const skipped = all.filter(foundNobody);
    return 2 * skipped.length <= all.length ? skipped.filter(wasHeldLater) : [];
  });
}
