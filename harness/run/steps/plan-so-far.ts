/** The faults that steps have injected so far, as a plan. Bounds and the final deadline depend on them. */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Declarations } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine, HistorySink } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { executedPlan, isDecision } from '../../../domain/model/plans/executed-plan.ts';
import { withDeadline } from '../../plan/make-plan.ts';
import { createAnalyzer } from '../analyzer.ts';

export class PlanSoFar {
  readonly #plan: Plan;
  readonly #protocols: Declarations;
  readonly #decisions: HistoryLine[] = [];

  constructor(plan: Plan, protocols: Declarations) {
    this.#plan = plan;
    this.#protocols = protocols;
  }

  tee(record: HistorySink): HistorySink {
    return (line) => {
      if (isDecision(line)) this.#decisions.push(line);
      record(line);
    };
  }

  /** Returns the plan of a run that heals at this time, in ns. */
  healedAt(time: number): Plan {
    const executed = executedPlan(this.#plan, [...this.#decisions, { type: 'phase', time, phase: 'heal' }]);
    return withDeadline(executed, [...this.#protocols.values()]);
  }

  contextAt(time: number, cluster: string): CheckContext {
    const dependencies = { protocols: this.#protocols, checkers: [], measures: false };
    return createAnalyzer(this.healedAt(time), cluster, dependencies).context;
  }
}
