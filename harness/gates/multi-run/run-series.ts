/** Judges several runs as one. Live runs and stored runs both pass through here, so that they get the same result. */

import { type SummaryInput, summaryOf } from '../../app/execution/run-summary.ts';
import type { Plan } from '../../model/plan.ts';
import { type Expectation, expectationLabel, sumExpectationResults } from '../../model/results/expectation.ts';
import type { Measurements } from '../../model/results/measurements.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import type { DiscardedRun } from '../../slo/discarded-runs.ts';
import { expectationResults, verdictExpecting, withoutExpectedStop } from '../../slo/expectations.ts';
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

const talliesFor = ({ plan, slos, expect = [] }: SeriesSetup) => ({
  runs: [] as SummarizedRun[],
  slos: slos && new MultiRunEvaluator(slos),
  pooled: new PooledMetrics(),
  totals: new RunTotalsRecorder(plan),
  expectations: expectationResults([], expect),
});

const ranAllSteps = ({ properties }: RunVerdict): boolean =>
  properties.some(({ name, verdict }) => name === 'steps' && verdict === 'valid');

export class RunSeries {
  readonly discarded: DiscardedRun[] = [];
  /** The verdicts without any expectation applied. Only the sides of a gate keep them. */
  readonly verdicts: RunVerdict[] = [];
  #setup: SeriesSetup;
  #tallies: ReturnType<typeof talliesFor>;
  /** The other runs of a gate's side may then end at an expected failure, whose frequency the gate compares. */
  #hasRunAllSteps = false;

  constructor(setup: SeriesSetup) {
    this.#setup = setup;
    this.#tallies = talliesFor(setup);
  }

  /** Adds the expectations that a side of a gate does not have yet, and applies them to its earlier runs too. */
  expectAlso(expectations: readonly Expectation[]): void {
    const { expect = [] } = this.#setup;
    const added = expectations.filter((each) => !expect.map(expectationLabel).includes(expectationLabel(each)));
    if (added.length === 0) return;
    this.#setup = { ...this.#setup, expect: [...expect, ...added] };
    this.#countAgain();
  }

  #countAgain(): void {
    const { runs } = this;
    this.#tallies = talliesFor(this.#setup);
    for (const [index, verdict] of this.verdicts.splice(0).entries()) this.add(verdict, runs[index]?.logs);
  }

  /** Returns the verdict as the series counts it: without the expected failures. */
  add(run: RunVerdict, logs?: SummarizedRun['logs']): RunVerdict {
    const { expect, pairing, plan } = this.#setup;
    if (pairing !== undefined && !this.#hasRunAllSteps && ranAllSteps(run)) {
      this.#hasRunAllSteps = true;
      this.#countAgain();
    }
    if (pairing !== undefined) this.verdicts.push(run);
    const expecting = verdictExpecting(run, expect);
    const verdict = this.#hasRunAllSteps ? withoutExpectedStop(expecting) : expecting;
    const results = expectationResults(verdict.properties, expect ?? []);
    this.#tallies.expectations = sumExpectationResults([...this.#tallies.expectations, ...results]);
    this.#tallies.runs.push({ ...summarize(verdict), ...(logs && { logs }) });
    // The further runs of a gate repeat the variants that look worse.
    const isSelected = plan.variant !== undefined && this.runs.length > (pairing?.runs ?? Infinity);
    const slos = this.#tallies.slos?.add(verdict, isSelected) ?? verdict.slos;
    this.#tallies.totals.add({ ...verdict, slos });
    if (verdict.isOverloaded !== true) this.#tallies.pooled.add(verdict);
    return verdict;
  }

  get expect(): SeriesSetup['expect'] {
    return this.#setup.expect;
  }

  get runs(): readonly SummarizedRun[] {
    return this.#tallies.runs;
  }

  summary(): Summary {
    return { ...this.interimSummary(), totals: this.#tallies.totals.end(this.pooled()) };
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
      runs: [...this.#tallies.runs],
      slos: this.#tallies.slos?.end(),
    });
    return {
      ...summary,
      ...(this.discarded.length > 0 && { discarded: [...this.discarded] }),
      ...(expect && { expectations: this.#tallies.expectations }),
      ...(acceptedLogs && { acceptedLogs }),
    };
  }

  /** The metrics of all runs together, except those on an overloaded host. */
  pooled(): Measurements {
    return this.#tallies.pooled.end();
  }
}
