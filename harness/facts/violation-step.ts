import { describeStep } from '../model/plans/steps.ts';
import type { PropertyResult } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { fieldsOf } from './data-fields.ts';

/** Adds to a violation the step in which its witness ends. */
export function withStep({ facts: { steps }, timeline }: CheckContext, result: PropertyResult): PropertyResult {
  if (result.verdict !== 'invalid' || result.name === 'steps' || steps.begun.length === 0) return result;
  const times = (result.witness?.lines ?? []).map((line) => Number(fieldsOf(line).time)).filter(Number.isFinite);
  const time = times.length === 0 ? Infinity : Math.max(...times);
  const found = time < (timeline.healedAt ?? Infinity) ? steps.at(time) : steps.stoppedAt;
  if (found === undefined && times.length === 0) return result;
  return { ...result, reason: `${result.reason}; ${found ? `in ${describeStep(found.step)}` : 'after the last step'}` };
}
