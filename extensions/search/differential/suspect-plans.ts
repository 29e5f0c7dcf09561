/**
 * The trials in whose first pair the new build was worse. Once histories differ most pairs are, in some metric, so they
 * have to be ranked.
 */
import type { Differences } from './differences.ts';
import type { MetricTrends } from './metric-trends.ts';
import type { Pair } from './pair.ts';

const MAX_PLANS = 40;
const SUSPECTS_PER_PLAN = 4;

export interface SuspectPlan {
  readonly pair: Pair;
  /** The most suspect first. */
  readonly worse: Differences;
  /** No smaller plan has shown it. */
  readonly isMinimal: boolean;
}

export class SuspectPlans {
  readonly #trends: MetricTrends;
  #plans: SuspectPlan[] = [];

  constructor(trends: MetricTrends) {
    this.#trends = trends;
  }

  add(pair: Pair, differences: Differences, isMinimal = false): void {
    const worse = new Map([...differences].filter(([, { sign }]) => sign > 0));
    if (worse.size > 0) this.#plans.push({ pair, worse, isMinimal });
  }

  /**
   * Removes the plan that is most suspect for its cost, and returns it. A minimal one waits while it costs more than
   * `maxCost`.
   */
  take(isSettled: (name: string) => boolean, maxCost: number): SuspectPlan | undefined {
    const ranked = this.#plans.flatMap((plan) => {
      const suspects = [...plan.worse]
        .filter(([name]) => !isSettled(name))
        .map((entry) => ({ entry, score: this.#trends.suspicion(plan.pair, ...entry) }))
        .sort((a, b) => b.score - a.score)
        .slice(0, SUSPECTS_PER_PLAN);
      return suspects[0] === undefined ? [] : [{ plan, suspects, score: suspects[0].score - Math.log(plan.pair.cost) }];
    });
    ranked.sort((a, b) => b.score - a.score);
    const first = ranked.find(({ plan }) => !plan.isMinimal || plan.pair.cost <= maxCost);
    this.#plans = ranked.flatMap((each) => (each === first ? [] : [each.plan])).slice(0, MAX_PLANS);
    return first && { ...first.plan, worse: new Map(first.suspects.map(({ entry }) => entry)) };
  }
}
