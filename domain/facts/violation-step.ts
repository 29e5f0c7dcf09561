import { describeStep } from '../model/plans/steps.ts';
import type { PropertyResult, Witness } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { fieldsOf } from './data-fields.ts';
import type { StepRun } from './steps.ts';

/** Returns the step in which a witness ends, or else the one that ended the steps early. */
export function stepOfWitness({ facts: { steps }, timeline }: CheckContext, witness?: Witness): StepRun | undefined {
  const time = endOf(witness);
  return time < (timeline.healedAt ?? Infinity) ? steps.at(time) : steps.stoppedAt;
}

/** Returns the times of its lines in order, in ns. */
export const timesOfWitness = (witness: Witness | undefined): number[] =>
  (witness?.lines ?? [])
    .map((line) => Number(fieldsOf(line).time))
    .filter(Number.isFinite)
    .sort((a, b) => a - b);

const endOf = (witness: Witness | undefined): number => timesOfWitness(witness).at(-1) ?? Infinity;

export const isAboutSteps = ({ name }: PropertyResult): boolean => name === 'steps' || name === 'checkpoints';

/** Adds its step to a violation. */
export function withStep(context: CheckContext, result: PropertyResult): PropertyResult {
  if (result.verdict !== 'invalid' || isAboutSteps(result) || context.facts.steps.begun.length === 0) return result;
  const found = stepOfWitness(context, result.witness);
  if (found === undefined && endOf(result.witness) === Infinity) return result;
  return { ...result, reason: `${result.reason}; ${found ? `in ${describeStep(found.step)}` : 'after the last step'}` };
}
