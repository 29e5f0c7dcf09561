/**
 * Makes the confirmation of a failure cheaper. Once a plan has shown it twice, its next repeats each leave out another part, and keep
 * that change if the failure recurs. The schedules are fresh and both builds run the same plan, so these pairs are evidence like any other.
 */
import { argumentsOf, isApiOperation } from '../../../harness/model/api.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { withCore, withHealAt, withMembers } from '../shrink/smaller-plan.ts';
import { withoutFaults } from '../systems/triage.ts';

const FEW_MEMBERS = 3;
/** The time for a cluster to form. */
const MIN_LOAD_MS = 5000;

/** `failure` is a signature, which names the action of a failed call. */
const STEPS = {
  faults: (plan: Plan): Plan =>
    withoutFaults(
      { ...plan, closing: withCore(plan.closing, undefined) },
      plan.faults.map(({ id }) => id),
    ),
  calls: (plan: Plan, failure: string): Plan => ({
    ...plan,
    operations: plan.operations.filter((operation) => failure.includes(argumentsOf(operation)?.action ?? '')),
  }),
  members(plan: Plan): Plan {
    const names = plan.members.slice(0, FEW_MEMBERS).map(({ name }) => name);
    return plan.faults.length === 0 ? withMembers(plan, new Set(names), names[0]) : plan;
  },
  time(plan: Plan): Plan {
    const ends = [
      ...plan.faults.map(({ untilMs }) => untilMs),
      ...plan.operations.filter(isApiOperation).map(({ atMs }) => atMs + 1),
    ];
    const shorter = withHealAt(plan, Math.min(plan.closing.healAtMs, Math.max(MIN_LOAD_MS, ...ends)));
    return { ...shorter, ...(plan.idle && { idle: { timeoutMs: plan.idle.timeoutMs } }) };
  },
};

type Step = keyof typeof STEPS;

export interface Simplification {
  readonly failure: string;
  readonly steps: readonly Step[];
}

export const simplified = (plan: Plan, simplification: Simplification | undefined): Plan =>
  simplification?.steps.reduce((current, step) => STEPS[step](current, simplification.failure), plan) ?? plan;

/** The steps for one failure of one trial. */
export class Simplifier {
  readonly #untried = Object.keys(STEPS) as Step[];
  #kept: readonly Step[] = [];
  /** The repeats so far that showed the failure, less those that did not. */
  #lead = 0;

  /** Returns the steps of the next repeat. A failure that seldom recurs gets none, since one run says little about it. */
  next(): { readonly steps: readonly Step[]; readonly isTentative: boolean } {
    const tentative = this.#lead > 0 ? this.#untried.splice(0, 1) : [];
    return { steps: [...this.#kept, ...tentative], isTentative: tentative.length > 0 };
  }

  add({ steps, isTentative }: ReturnType<Simplifier['next']>, hasRecurred: boolean): void {
    if (hasRecurred && isTentative) this.#kept = steps;
    if (!isTentative) this.#lead += hasRecurred ? 1 : -1;
    // A step was kept by luck.
    if (this.#lead < 0) this.#kept = [];
  }
}
