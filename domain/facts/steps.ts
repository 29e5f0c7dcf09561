/** The steps that a run began, in order, with their outcomes. Times are in ns. */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import type { MemberLine, StepLine } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { nameOf, phaseOf, type SingleStep, singleSteps, stepKey, WARM_UP } from '../model/plans/steps.ts';
import type { Phase } from '../model/plans/upgrade-phases.ts';
import { MIXED, NamedSteps, stepScope } from './named-steps.ts';

export interface StepRun {
  readonly step: SingleStep;
  readonly from: number;
  /** Undefined before the first upgrade. */
  readonly phase?: Phase | undefined;
  /** Undefined if the steps ended while it ran. */
  end?: StepLine;
}

const isUsersCheck = ({ type, step }: SingleStep): boolean => type === 'check' && step !== WARM_UP;

export class StepLog {
  readonly planned: readonly SingleStep[];
  readonly begun: StepRun[] = [];
  readonly named = new NamedSteps();
  /** The step that ended the others early. */
  stoppedAt: (StepRun & { readonly end: StepLine }) | undefined;
  readonly #byKey: ReadonlyMap<string, SingleStep>;
  /** The running members of each version. */
  readonly #running = { old: new Set<string>(), new: new Set<string>() };

  constructor({ steps }: Pick<PlanWithoutOps, 'steps'>) {
    this.planned = singleSteps(steps);
    this.#byKey = new Map(this.planned.map((step) => [stepKey(step.type, step), step]));
  }

  add(line: StepLine): void {
    const step = this.#byKey.get(stepKey(line.kind, line));
    if (step === undefined) return;
    const name = nameOf(step);
    if (name !== undefined && line.event === 'start') this.named.close(stepScope(name), line.time);
    if (line.event === 'start')
      return void this.begun.push({ step, from: line.time, phase: phaseOf(step) ?? this.begun.at(-1)?.phase });
    const begun = this.begun.findLast((one) => one.step === step);
    if (begun === undefined) return;
    begun.end = line;
    const goesOn = line.event === 'timeout' && step.type === 'wait' && step.onTimeout === 'continue';
    if (line.event !== 'end' && !goesOn) this.stoppedAt ??= { ...begun, end: line };
    else if (name !== undefined) this.named.open(stepScope(name), line.time);
  }

  member({ member, event, time, version }: MemberLine): void {
    if (event !== 'up' && event !== 'crash' && event !== 'stop') return;
    for (const members of Object.values(this.#running)) members.delete(member);
    if (event === 'up') this.#running[version ?? 'old'].add(member);
    if (this.#running.old.size > 0 && this.#running.new.size > 0) this.named.open(MIXED, time);
    else this.named.close(MIXED, time);
  }

  get hasChecks(): boolean {
    return this.planned.some(isUsersCheck);
  }

  get checks(): StepRun[] {
    return this.begun.filter(({ step }) => isUsersCheck(step));
  }

  /** Returns the last step that had begun by then. */
  at(time: number): StepRun | undefined {
    return this.begun[countBefore(this.begun.length, (index) => (this.begun[index]?.from ?? 0) <= time) - 1];
  }
}
