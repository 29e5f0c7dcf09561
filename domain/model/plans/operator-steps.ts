/** What real systems and protocols share in running a plan's operator steps. */
import type { Observation } from '../../../impl/protocol.ts';
import type { OperatorFault } from '../../../nemesis/operator.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { plural } from '../../../util/format.ts';

/** The result of one fault's step on one target, as the history has it. */
export type StepResult = Omit<Extract<Observation, { kind: 'operator' }>, 'kind'>;
export type StepOutcome = Omit<StepResult, 'fault' | 'subject'>;

export const isOperatorFault = (fault: PlannedFault): fault is OperatorFault => fault.type === 'operator';

/** Returns the outcome of a step that ran to its end, which is a failure if the plan wanted it aborted. */
export function completedStep(commands: number, abortAfter: number | undefined): StepOutcome {
  if (abortAfter === undefined) return {};
  return { refused: `it completed after ${plural(commands, 'command')}, so nothing was left to abort` };
}

/**
 * Runs a step on one target. `isRepeat`: an earlier fault of its group has been started. Must call `done` at most once.
 */
export type AttemptStep = (
  fault: OperatorFault,
  subject: string,
  isRepeat: boolean,
  done: (outcome: StepOutcome) => void,
) => void;

interface ScheduledStep {
  readonly fault: OperatorFault;
  isStarted: boolean;
  /** The number of targets without a result. */
  open: number;
}

/** Starts each operator fault once, on all its targets together, when the earlier faults of its group have ended. */
export class StepScheduler {
  readonly #attempt: AttemptStep;
  readonly #onResult: (result: StepResult) => void;
  readonly #steps = new Map<string, ScheduledStep>();

  constructor(attempt: AttemptStep, onResult: (result: StepResult) => void) {
    this.#attempt = attempt;
    this.#onResult = onResult;
  }

  /** Faults of other kinds, and those that were passed before, are ignored. */
  add(faults: readonly PlannedFault[]): void {
    for (const fault of faults.filter(isOperatorFault)) {
      if (!this.#steps.has(fault.id))
        this.#steps.set(fault.id, { fault, isStarted: false, open: fault.targets.length });
    }
    this.#startDue();
  }

  #startDue(): void {
    for (const step of this.#steps.values()) {
      if (step.isStarted) continue;
      const { fault } = step;
      const group = [...this.#steps.values()].filter(
        (other) => fault.group !== undefined && other.fault.group === fault.group,
      );
      if (group.some((other) => other.open > 0 && other.fault.atMs < fault.atMs)) continue;
      const isRepeat = group.some((other) => other.isStarted);
      step.isStarted = true;
      for (const subject of fault.targets) {
        this.#attempt(fault, subject, isRepeat, (outcome) => {
          step.open--;
          this.#onResult({ fault: fault.id, subject, ...outcome });
          this.#startDue();
        });
      }
    }
  }
}
