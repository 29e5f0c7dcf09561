/**
 * `hearsay compare` as a release gate. Identical builds rarely show a regression. Mutants that only add latency or
 * traffic are detected with 20 runs per side, and between two searches over the same plans. HEARSAY_SEEDS sets the
 * number of self-comparisons, and makes the searches cover all such mutants instead of three.
 */
// @module-tag slow
import { expect, it } from 'vitest';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { comparePairs, type SearchMetrics, TRIAL_METRIC_NAMES } from '../../../domain/slo/paired.ts';
import { summarize } from '../../../domain/slo/summary.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { compareRuns } from '../../../harness/gates/multi-run/comparison.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { mutantProtocol } from '../../../harness/test/e2e/mutant-protocol.testkit.ts';
import { IS_THOROUGH, planOf, seedCount } from '../../../harness/test/e2e/scenario.testkit.ts';
import { SLOW_MUTANTS } from '../../../harness/test/e2e/slow-mutants.testkit.ts';
import { protocols } from '../../../impl/registry.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { upperTail } from '../../../workloads/checkers/common/statistics.testkit.ts';
import { runBatch } from '../batch.ts';
import { withSwaps } from '../swaps.testkit.ts';

const MIN_EFFECT = 0.1;
const RUNS = 20;

/**
 * Returns the metrics of `runs` runs of one protocol with partitions, packet loss and crashes, each with a different
 * seed.
 */
function metricsOf(protocol: string, side: string, runs: number, swapped = protocols) {
  return Array.from({ length: runs }, (_, run) => {
    const faults = { partition: true, loss: '0.05', kill: 'one' } as const;
    // Four faults of each kind, so that one outlier crash has little influence.
    const timing = { timeMs: 60_000, faultEveryMs: 15_000, faultForMs: 6000 };
    const plan = planOf(`${protocol} ${side} ${run}`, faults, { protocols: [protocol], ...timing });
    const result = runPlanSync({
      plan,
      cluster: 'sim',
      open: createOpenSim(swapped),
      deps: { ...ANALYZER_DEPENDENCIES, protocols: swapped },
      // Half of the metrics need traffic lines, which are only produced if the history is recorded.
      record: () => undefined,
    });
    return summarize({ ...result, seed: plan.seed, verdict: 'valid' });
  });
}

type Runs = ReturnType<typeof metricsOf>;

const compare = (before: Runs, after: Runs) =>
  compareRuns({ runs: before, definitions: DEFINITIONS }, { runs: after, definitions: DEFINITIONS }, MIN_EFFECT);

it('rarely reports a regression between identical builds', () => {
  const comparisons = seedCount(4);
  let falsePositives = 0;
  for (let i = 0; i < comparisons; i++) {
    const [before, after] = ['before', 'after'].map((side) => metricsOf('swim', `${side} ${i}`, 10));
    const { rows } = compare(before ?? [], after ?? []);
    expect(rows.length).toBeGreaterThan(8);
    if (rows.some(({ change }) => change === 'worse')) falsePositives++;
  }
  console.log(`${falsePositives} of ${comparisons} comparisons of a version with itself called something worse`);
  // The significance level allows one false positive in twenty comparisons.
  expect(upperTail(comparisons, falsePositives, 0.05)).toBeGreaterThan(0.05);
});

/** Metrics of the unmodified version, by protocol. */
const baselines = new Map<string, Runs>();

it.each(SLOW_MUTANTS.filter(({ of }) => of === 'swim'))('detects $name by comparing runs', async ({ name, of }) => {
  const before = baselines.get(of) ?? metricsOf(of, 'before', RUNS);
  baselines.set(of, before);
  const swapped = withSwaps(protocols, { [of]: await mutantProtocol(name) });
  const { rows } = compare(before, metricsOf(of, 'after', RUNS, swapped));
  const regressions = rows.filter(({ change }) => change === 'worse');
  console.log(
    `${name}: ${regressions.map(({ figure: metric, before, after }) => `${metric.name} ${before} -> ${after}`).join(', ')}`,
  );
  expect(regressions.length).toBeGreaterThan(0);
});

/**
 * Trials of `hybrid` take ten times as long because of what members store and send, and its regressions show up sooner.
 */
const maxTrialsOf = (protocol: string): number => (protocol === 'hybrid' ? 25 : 200);
/** Trials between comparisons. Most regressions show up long before the last trial, so the search can stop early. */
const TRIALS_PER_STEP = 10;

/** An incremental search over a fixed sequence of plans, with a mutant or the correct protocol. */
class Search {
  #metrics: SearchMetrics['trials'] = [];
  #trialCount = 0;
  readonly #protocol: string;
  readonly #protocolSet: typeof protocols;

  constructor(protocol: string, protocolSet = protocols) {
    this.#protocol = protocol;
    this.#protocolSet = protocolSet;
  }

  upTo(count: number): SearchMetrics {
    const trials = Array.from({ length: Math.max(0, count - this.#trialCount) }, (_, i) => this.#trialCount + i);
    this.#trialCount += trials.length;
    const space = { nodes: [4, 9], timeMs: [10_000, 20_000], settings: 'drawn' } as const;
    const { figures: metrics } = runBatch(
      { space: { ...space, protocols: [this.#protocol] }, seed: 'slow', trials, first: false, measures: true },
      { catalog: PLAN_CATALOG, nemeses: NEMESES, deps: { ...ANALYZER_DEPENDENCIES, protocols: this.#protocolSet } },
    );
    this.#metrics = [...this.#metrics, ...metrics];
    return { names: TRIAL_METRIC_NAMES, trials: this.#metrics };
  }
}

const baselineSearches = new Map<string, Search>();

/** One mutant each that regresses traffic, latency and client responses. */
const SAMPLE_MUTANTS = ['swimSyncsOften', 'antiEntropyRestsLonger', 'consensusTellsOne'];

it.each(SLOW_MUTANTS.filter(({ name }) => IS_THOROUGH || SAMPLE_MUTANTS.includes(name)))(
  'detects $name by comparing searches',
  async ({ name, of }) => {
    const before = baselineSearches.get(of) ?? new Search(of);
    baselineSearches.set(of, before);
    const after = new Search(of, withSwaps(protocols, { [of]: await mutantProtocol(name) }));
    const regressionsIn = (trials: number) =>
      comparePairs(before.upTo(trials), after.upTo(trials), 0.05).filter(({ change }) => change === 'worse');
    let trials = TRIALS_PER_STEP;
    let regressions = regressionsIn(trials);
    while (regressions.length === 0 && trials < maxTrialsOf(of)) {
      trials += TRIALS_PER_STEP;
      regressions = regressionsIn(trials);
    }
    const changes = regressions.map(({ figure: metric, ratio }) => `${metric.name} ${ratio.toFixed(2)}`);
    console.log(`${name} after ${trials} trials: ${changes.join(', ')}`);
    expect(regressions.length).toBeGreaterThan(0);
  },
);
