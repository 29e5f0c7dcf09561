/** Chooses the plan on which one failure of one trial is repeated: that with the most occurrences for its cost. */
import type { Plan } from '../../../domain/model/plan.ts';
import { estimatedCost } from './smaller-plans.ts';

export interface Repeat {
  readonly plan: Plan;
  /**
   * The probability of the failure on this plan, estimated from the runs so far. Undefined if it has not occurred on
   * it.
   */
  readonly rate: number | undefined;
  /** `hasFailed` is undefined if the plan turned out to be invalid. */
  end(hasFailed: boolean | undefined): void;
}

interface Candidate {
  readonly plan: Plan;
  readonly cost: number;
  runs: number;
  hits: number;
}

/** A plan that has not shown the failure gets about one try, or two if it is much cheaper. */
const promiseOf = ({ runs, hits, cost }: Candidate): number =>
  (hits > 0 ? hits / (runs + 1) : 0.5 / (runs + 1) ** 3) / cost;

export class FailureRepeats {
  #candidates: readonly Candidate[];

  constructor(original: Plan, smaller: readonly Plan[]) {
    const candidate = (plan: Plan, hits: number): Candidate => ({ plan, cost: estimatedCost(plan), runs: hits, hits });
    this.#candidates = [candidate(original, 1), ...smaller.map((plan) => candidate(plan, 0))];
  }

  next(): Repeat {
    const best = this.#candidates.reduce((a, b) => (promiseOf(b) > promiseOf(a) ? b : a));
    const rate = best.hits > 0 ? (best.hits + 0.5) / (best.runs + 1) : undefined;
    return {
      plan: best.plan,
      rate,
      end: (hasFailed) => {
        best.runs++;
        best.hits += Number(hasFailed === true);
        if (hasFailed === undefined && best.hits === 0)
          this.#candidates = this.#candidates.filter((one) => one !== best);
      },
    };
  }
}
