/**
 * Decides whether an operator step took place. It must have on each of its targets, in one of these ways:
 *
 * - It completed, and its result was seen.
 * - As planned, it was aborted: `abortAfter` commands took effect, and the next one was withheld.
 * - It was redundant: the system responded to it, and another attempt of its group completed on that target.
 * - It lost a race: the system accepted it, and an attempt of its group that started with it completed on other
 *   targets.
 */
import type { StepResult } from '../../../domain/model/plans/operator-steps.ts';
import type { OperatorFault } from '../../../nemesis/operator.ts';

export interface StepEffect {
  /** The number of targets on which the step took place. */
  readonly affected: number;
  /** Why it did not on the first other target. Undefined if it took place on all. */
  readonly problem: string | undefined;
}

export function stepEffectOf(
  fault: OperatorFault,
  faults: readonly OperatorFault[],
  results: readonly StepResult[],
): StepEffect {
  const resultOf = ({ id }: OperatorFault, target: string): StepResult | undefined =>
    results.find((result) => result.fault === id && result.subject === target);
  const isComplete = (other: OperatorFault, target: string): boolean => {
    const result = resultOf(other, target);
    return result !== undefined && result.refused === undefined && result.aborted !== true;
  };
  const group = faults.filter((other) => other !== fault && other.group !== undefined && other.group === fault.group);
  const problemAt = (target: string): string | undefined => {
    const result = resultOf(fault, target);
    if (result === undefined) return 'no result was reported before the run ended';
    const { refused, response } = result;
    if (refused === undefined || response === undefined || fault.abortAfter !== undefined) return refused;
    const hasWonRace = (other: OperatorFault): boolean =>
      other.atMs === fault.atMs &&
      !other.targets.includes(target) &&
      other.targets.some((one) => isComplete(other, one));
    const isRedundant = group.some((other) => isComplete(other, target));
    return isRedundant || (response === 'accepted' && group.some(hasWonRace)) ? undefined : refused;
  };
  const problems = fault.targets.flatMap((target) => {
    const problem = problemAt(target);
    if (problem === undefined) return [];
    return fault.targets.length === 1 ? problem : `on ${target}: ${problem}`;
  });
  return { affected: fault.targets.length - problems.length, problem: problems[0] };
}
