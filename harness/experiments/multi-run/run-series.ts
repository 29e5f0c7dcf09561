/** Judges several runs as one. Live runs and stored runs both pass through here, so that they get the same result. */

import { type SummaryInput, summaryOf } from '../../app/execution/run-summary.ts';
import type { Measurements } from '../../model/measurements.ts';
import type { Plan } from '../../model/plan.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import { MultiRunEvaluator } from '../../slo/over-runs.ts';
import { PooledMetrics } from '../../slo/pooled.ts';
import { RunTotalsRecorder } from '../../slo/run-totals.ts';
import type { Slo } from '../../slo/slo-file.ts';
import { type SummarizedRun, type Summary, summarize } from '../../slo/summary.ts';

export interface SeriesSetup extends Pick<SummaryInput, 'cluster' | 'version' | 'build' | 'pairing'> {
  /** The plan of the first run. */
  readonly plan: Plan;
  /** Undefined without an SLO file. */
  readonly slos: readonly Slo[] | undefined;
}

export class RunSeries {
  readonly #setup: SeriesSetup;
  readonly #runs: SummarizedRun[] = [];
  readonly #slos: MultiRunEvaluator | undefined;
  readonly #pooled = new PooledMetrics();
  readonly #totals: RunTotalsRecorder;

  constructor(setup: SeriesSetup) {
    this.#setup = setup;
    this.#totals = new RunTotalsRecorder(setup.plan);
    this.#slos = setup.slos && new MultiRunEvaluator(setup.slos);
  }

  add(verdict: RunVerdict): void {
    this.#runs.push(summarize(verdict));
    this.#slos?.add(verdict);
    this.#totals.add(verdict);
    if (verdict.isOverloaded !== true) this.#pooled.add(verdict);
  }

  get runs(): readonly SummarizedRun[] {
    return this.#runs;
  }

  summary(): Summary {
    return { ...this.interimSummary(), totals: this.#totals.end(this.pooled()) };
  }

  /** Lacks the totals, which are too costly to compute after each run. */
  interimSummary(): Summary {
    const { plan, cluster, version, build, pairing } = this.#setup;
    return summaryOf(plan, { cluster, version, build, pairing, runs: [...this.#runs], slos: this.#slos?.end() });
  }

  /** The metrics of all runs together, except those on an overloaded host. */
  pooled(): Measurements {
    return this.#pooled.end();
  }
}
