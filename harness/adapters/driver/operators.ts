/** Runs a plan's operator steps (administrative actions, such as force-leave) through the system's adapter. */
import { setTimeout as delay } from 'node:timers/promises';
import { type StepOutcome, type StepResult, StepScheduler } from '../../../domain/model/plans/operator-steps.ts';
import type { AnySystem, Member } from '../../../domain/model/system.ts';
import type { OperatorFault } from '../../../nemesis/operator.ts';
import { attemptStep } from '../step-attempt.ts';

const POLL_EVERY_MS = 50;

export interface StepTargets {
  /** Returns the member's latest boot, or undefined if it has never started. */
  memberOf(name: string): Member | undefined;
  isUp(name: string): boolean;
  /** Returns the adapter of the member's version, whose steps take precedence. */
  adapterOf?(name: string): Pick<AnySystem, 'operatorSteps'>;
  /** Returns a member that has yet to be added. */
  futureMember?(name: string): Member | undefined;
}

export function createStepRunner(
  { operatorSteps = {} }: Pick<AnySystem, 'operatorSteps'>,
  { memberOf, isUp, adapterOf, futureMember }: StepTargets,
  onResult: (result: StepResult) => void,
): StepScheduler {
  const attempt = async (fault: OperatorFault, name: string, isRepeat: boolean): Promise<StepOutcome> => {
    const step = operatorSteps[fault.step];
    if (step === undefined) return { refused: `the adapter has no step ${fault.step}` };
    const isWaiting = (): boolean =>
      step.timing === 'at-start' ? memberOf(name)?.step?.fault !== fault.id : step.timing === 'when-up' && !isUp(name);
    while (isWaiting()) await delay(POLL_EVERY_MS, undefined, { ref: false });
    const member = memberOf(name) ?? (step.timing === 'before-add' ? futureMember?.(name) : undefined);
    if (member === undefined) return { refused: `${name} has not started yet` };
    return attemptStep(adapterOf?.(name).operatorSteps?.[fault.step] ?? step, member, {
      abortAfter: fault.abortAfter,
      isRepeat,
    });
  };
  return new StepScheduler((fault, name, isRepeat, done) => void attempt(fault, name, isRepeat).then(done), onResult);
}
