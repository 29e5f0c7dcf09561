/** The trials in whose first pair the new build was worse. Once histories differ most pairs are, in some metric, so they have to be ranked. */
import type { Differences } from './differences.ts';
import { alphaSpending } from './error-rates.ts';
import type { MetricTrends } from './metric-trends.ts';
import { costOf, type Example, exampleOf, type Pair } from './pair.ts';
import { PlanConfirmation } from './plan-confirmation.ts';

const MAX_PLANS = 40;
const SUSPECTS_PER_PLAN = 4;

export class SuspectPlans {
  readonly #trends: MetricTrends;
  readonly #nextLevel = alphaSpending('onePlan');
  #plans: { readonly example: Example; readonly cost: number; readonly worse: Differences }[] = [];

  constructor(trends: MetricTrends) {
    this.#trends = trends;
  }

  add(pair: Pair, differences: Differences): void {
    const worse = new Map([...differences].filter(([, { sign }]) => sign > 0));
    if (worse.size > 0) this.#plans.push({ example: exampleOf(pair), cost: costOf(pair), worse });
  }

  /** Removes the plan that is most suspect for its cost, and returns its test. */
  take(isDecided: (name: string) => boolean): PlanConfirmation | undefined {
    const ranked = this.#plans.flatMap((plan) => {
      const suspects = [...plan.worse]
        .filter(([name]) => !isDecided(name))
        .map((entry) => ({ entry, score: this.#trends.suspicion(plan.example, ...entry) }))
        .sort((a, b) => b.score - a.score)
        .slice(0, SUSPECTS_PER_PLAN);
      return suspects[0] === undefined ? [] : [{ plan, suspects, score: suspects[0].score - Math.log(plan.cost) }];
    });
    const [first, ...others] = ranked.sort((a, b) => b.score - a.score);
    this.#plans = others.slice(0, MAX_PLANS).map(({ plan }) => plan);
    if (first === undefined) return undefined;
    const suspects = new Map(first.suspects.map(({ entry }) => entry));
    return new PlanConfirmation(first.plan.example, suspects, this.#nextLevel());
  }
}
