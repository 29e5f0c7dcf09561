/** The steps that a run began, in order, with their outcomes. Times are in ns. */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import type { StepLine } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { phaseOf, type SingleStep, singleSteps, stepKey, WARM_UP } from '../model/plans/steps.ts';
import type { Phase } from '../model/plans/upgrade-phases.ts';
import { NS_PER_MS } from '../util/time-units.ts';

export interface StepRun {
  readonly step: SingleStep;
  readonly from: number;
  /** Undefined before the first upgrade. */
  readonly phase?: Phase | undefined;
  /** Undefined if the steps ended while it ran. */
  end?: StepLine;
}

/** Of a check that passed, this is the recovery time. */
export const durationMs = ({ from, end }: StepRun): number =>
  end?.recoveryMs ?? ((end?.time ?? from) - from) / NS_PER_MS;

export const slowestOf = (runs: readonly StepRun[]): StepRun | undefined =>
  runs[0] && runs.reduce((slowest, run) => (durationMs(run) > durationMs(slowest) ? run : slowest));

const isUsersCheck = ({ type, step }: SingleStep): boolean => type === 'check' && step !== WARM_UP;

export class StepLog {
  readonly planned: readonly SingleStep[];
  readonly begun: StepRun[] = [];
  /** The step that ended the others early. */
  stoppedAt: (StepRun & { readonly end: StepLine }) | undefined;
  readonly #byKey: ReadonlyMap<string, SingleStep>;

  constructor({ steps }: Pick<PlanWithoutOps, 'steps'>) {
    this.planned = singleSteps(steps);
    this.#byKey = new Map(this.planned.map((step) => [stepKey(step.type, step), step]));
  }

  add(line: StepLine): void {
    const step = this.#byKey.get(stepKey(line.kind, line));
    if (step === undefined) return;
    if (line.event === 'start')
      return void this.begun.push({ step, from: line.time, phase: phaseOf(step) ?? this.begun.at(-1)?.phase });
    const begun = this.begun.findLast((one) => one.step === step);
    if (begun === undefined) return;
    begun.end = line;
    const goesOn = line.event === 'timeout' && step.type === 'wait' && step.onTimeout === 'continue';
    if (line.event !== 'end' && !goesOn) this.stoppedAt ??= { ...begun, end: line };
  }

  get hasChecks(): boolean {
    return this.planned.some(isUsersCheck);
  }

  get checks(): StepRun[] {
    return this.begun.filter(({ step }) => isUsersCheck(step));
  }

  get slowestCheck(): StepRun | undefined {
    return slowestOf(this.checks);
  }

  /** Returns the last step that had begun by then. */
  at(time: number): StepRun | undefined {
    return this.begun[this.#indexAt(time)];
  }

  /** Returns the check that follows this moment, unless a sleep, a wait or a new fault comes first. */
  checkAfter(time: number): StepRun | undefined {
    for (let index = this.#indexAt(time); ; index++) {
      const run = this.begun[index];
      if (run === undefined) return undefined;
      if (run.step.type === 'check') return time < (run.end?.time ?? 0) || time === run.from ? run : undefined;
      if (['sleep', 'wait'].includes(run.step.type) || (run.step.type === 'inject' && run.from >= time))
        return undefined;
    }
  }

  #indexAt(time: number): number {
    return countBefore(this.begun.length, (index) => (this.begun[index]?.from ?? 0) <= time) - 1;
  }
}
