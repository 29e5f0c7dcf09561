/** Judges several runs as one. Live runs and stored runs both pass through here, so that they get the same result. */

import type { Plan } from '../../../domain/model/plan.ts';
import {
  type Expectation,
  expectationLabel,
  sumExpectationResults,
} from '../../../domain/model/results/expectation.ts';
import type { Measurements } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import type { DiscardedRun } from '../../../domain/slo/discarded-runs.ts';
import { expectationResults, verdictExpecting, withoutExpectedStop } from '../../../domain/slo/expectations.ts';
import { evidenceIn } from '../../../domain/slo/interrupted-runs.ts';
import { MultiRunEvaluator } from '../../../domain/slo/over-runs.ts';
import { PooledMetrics } from '../../../domain/slo/pooled.ts';
import { RunTotalsRecorder } from '../../../domain/slo/run-totals.ts';
import type { Slo } from '../../../domain/slo/slo-file.ts';
import { type SummarizedRun, type Summary, summarize } from '../../../domain/slo/summary.ts';
import { type SummaryInput, summaryOf } from '../../app/execution/run-summary.ts';

export interface SeriesSetup extends Pick<SummaryInput, 'cluster' | 'version' | 'build' | 'pairing' | 'recorded'> {
  /** The plan of the first run. */
  readonly plan: Plan;
  /** Undefined without an SLO file. */
  readonly slos: readonly Slo[] | undefined;
  readonly expect?: readonly Expectation[] | undefined;
  readonly acceptedLogs?: Summary['acceptedLogs'];
  readonly gate?: Summary['gate'];
}

const talliesFor = ({ plan, slos, expect = [], gate }: SeriesSetup) => ({
  runs: [] as SummarizedRun[],
  slos: slos && new MultiRunEvaluator(slos, gate?.skipsConfidence),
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
  #dropsIdleSlos = false;

  constructor(setup: SeriesSetup) {
    this.#setup = setup;
    this.#tallies = talliesFor(setup);
  }

  /** Replaces the expectations of a side of a gate, also for its earlier runs. */
  expectOnly(expect: readonly Expectation[]): void {
    const [before, after] = [this.#setup.expect ?? [], expect].map((all) => all.map(expectationLabel).join());
    this.#setup = { ...this.#setup, expect };
    if (before !== after) this.#countAgain();
  }

  record(gate: Summary['gate']): void {
    const entries = Object.entries({ ...this.#setup.gate, ...gate }).filter(([, value]) => value !== undefined);
    this.#setup = { ...this.#setup, gate: entries.length === 0 ? undefined : Object.fromEntries(entries) };
  }

  /** Leaves the SLOs that were due in no run out of the summary. */
  dropIdleSlos(): void {
    this.#dropsIdleSlos = true;
  }

  #countAgain(): void {
    const { runs } = this;
    this.#tallies = talliesFor(this.#setup);
    for (const [index, verdict] of this.verdicts.splice(0).entries()) this.add(verdict, runs[index]?.logs);
  }

  /** Returns the verdict as the series counts it: without the expected failures. */
  add(checked: RunVerdict, logs?: SummarizedRun['logs']): RunVerdict {
    const run = checked.isInterrupted ? evidenceIn(checked) : checked;
    const { expect, pairing } = this.#setup;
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
    const isSelected = this.#setup.gate?.selected?.includes(this.runs.length);
    const slos = this.#tallies.slos?.add(verdict, isSelected) ?? verdict.slos;
    this.#tallies.totals.add({ ...verdict, slos });
    if (!verdict.isOverloaded && !verdict.isInterrupted) this.#tallies.pooled.add(verdict);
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
    const { plan, cluster, version, build, pairing, recorded, expect, acceptedLogs, gate } = this.#setup;
    const slos = this.#tallies.slos?.end(gate?.toleratesUnknown).filter(({ runs }) => runs > 0 || !this.#dropsIdleSlos);
    const summary = summaryOf(plan, {
      cluster,
      version,
      build,
      pairing,
      recorded,
      runs: [...this.#tallies.runs],
      slos: slos?.length === 0 ? undefined : slos,
    });
    return {
      ...summary,
      ...(this.discarded.length > 0 && { discarded: [...this.discarded] }),
      ...(expect && { expectations: this.#tallies.expectations }),
      ...(acceptedLogs && { acceptedLogs }),
      ...(gate && { gate }),
    };
  }

  /** The metrics of all runs together, except those on an overloaded host. */
  pooled(): Measurements {
    return this.#tallies.pooled.end();
  }
}
