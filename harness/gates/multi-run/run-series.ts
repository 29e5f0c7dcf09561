/** Judges several runs as one. Live runs and stored runs both pass through here, so that they get the same result. */

import { type SummaryInput, summaryOf } from '../../app/execution/run-summary.ts';
import type { Plan } from '../../model/plan.ts';
import { type Expectation, type ExpectationResult, sumExpectationResults } from '../../model/results/expectation.ts';
import type { Measurements } from '../../model/results/measurements.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import type { DiscardedRun } from '../../slo/discarded-runs.ts';
import { expectationResults, verdictExpecting } from '../../slo/expectations.ts';
import { MultiRunEvaluator } from '../../slo/over-runs.ts';
import { PooledMetrics } from '../../slo/pooled.ts';
import { RunTotalsRecorder } from '../../slo/run-totals.ts';
import type { Slo } from '../../slo/slo-file.ts';
import { type SummarizedRun, type Summary, summarize } from '../../slo/summary.ts';

export interface SeriesSetup extends Pick<SummaryInput, 'cluster' | 'version' | 'build' | 'pairing' | 'recorded'> {
  /** The plan of the first run. */
  readonly plan: Plan;
  /** Undefined without an SLO file. */
  readonly slos: readonly Slo[] | undefined;
  readonly expect?: readonly Expectation[] | undefined;
  readonly acceptedLogs?: Summary['acceptedLogs'];
}

export class RunSeries {
  readonly discarded: DiscardedRun[] = [];
  readonly #setup: SeriesSetup;
  readonly #runs: SummarizedRun[] = [];
  readonly #slos: MultiRunEvaluator | undefined;
  readonly #pooled = new PooledMetrics();
  readonly #totals: RunTotalsRecorder;
  #expectations: readonly ExpectationResult[];

  constructor(setup: SeriesSetup) {
    this.#setup = setup;
    this.#expectations = expectationResults([], setup.expect ?? []);
    this.#totals = new RunTotalsRecorder(setup.plan);
    this.#slos = setup.slos && new MultiRunEvaluator(setup.slos);
  }

  /** Returns the verdict as the series counts it: without the expected failures. */
  add(run: RunVerdict, logs?: SummarizedRun['logs']): RunVerdict {
    const { expect } = this.#setup;
    const verdict = verdictExpecting(run, expect);
    const results = expectationResults(verdict.properties, expect ?? []);
    this.#expectations = sumExpectationResults([...this.#expectations, ...results]);
    this.#runs.push({ ...summarize(verdict), ...(logs && { logs }) });
    this.#slos?.add(verdict);
    this.#totals.add(verdict);
    if (verdict.isOverloaded !== true) this.#pooled.add(verdict);
    return verdict;
  }

  get runs(): readonly SummarizedRun[] {
    return this.#runs;
  }

  summary(): Summary {
    return { ...this.interimSummary(), totals: this.#totals.end(this.pooled()) };
  }

  /** Lacks the totals, which are too costly to compute after each run. */
  interimSummary(): Summary {
    const { plan, cluster, version, build, pairing, recorded, expect, acceptedLogs } = this.#setup;
    const summary = summaryOf(plan, {
      cluster,
      version,
      build,
      pairing,
      recorded,
      runs: [...this.#runs],
      slos: this.#slos?.end(),
    });
    return {
      ...summary,
      ...(this.discarded.length > 0 && { discarded: [...this.discarded] }),
      ...(expect && { expectations: this.#expectations }),
      ...(acceptedLogs && { acceptedLogs }),
    };
  }

  /** The metrics of all runs together, except those on an overloaded host. */
  pooled(): Measurements {
    return this.#pooled.end();
  }
}
