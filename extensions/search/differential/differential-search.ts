/** Searches for what a change broke: it runs each plan with both builds, and repeats suspect plans. The caller supplies threads and the clock. */

import { exitCodeFor } from '../../../harness/model/exit-code.ts';
import { entryOf } from '../../../impl/primitives/entries.ts';
import type { ExploreOptions } from '../explore.ts';
import { type Differences, PairComparer } from './differences.ts';
import { alphaSpending } from './error-rates.ts';
import { FailureRates, type Phase } from './failure-rates.ts';
import { MetricTrends } from './metric-trends.ts';
import { costOf, type Example, exampleOf, type Finding, type Pair, type PairTask, type RunOutcome } from './pair.ts';
import { PlanConfirmation } from './plan-confirmation.ts';
import { type Simplification, Simplifier } from './simplifications.ts';

export const DEFAULT_MIN_CHANGE = 0.1;
/** No further suspect plan is taken up while those before have cost more than this fraction of the trials' cost. */
const CONFIRMATION_FRACTION = 0.5;
/** Ranking suspects needs an estimate of the noise. */
const TRIALS_BEFORE_CONFIRMATION = 4;
/** After the budget, open suspicions are followed for half of it, or for this long if it is more. */
const MIN_OVERTIME_MS = 30_000;

export interface DifferentialOptions
  extends Pick<ExploreOptions, 'seeds' | 'budgetMs' | 'elapsedMs' | 'all' | 'threads' | 'signal'> {
  /** The smallest relative change of a metric that counts. */
  readonly minChange: number;
  /** Resolves to undefined if the trial has no plan. */
  run(task: PairTask): Promise<Pair | undefined>;
  onProgress(counts: PairCounts, regressions: number): void;
}

export interface PairCounts {
  /** Plans that both builds ran. */
  trials: number;
  /** Those of them with equal histories, with mixed versions, and in which a build had no verdict. */
  equal: number;
  mixed: number;
  unknown: number;
  /** Seeds that yielded no plan. */
  impossible: number;
  /** Pairs with further schedules. */
  repeats: number;
}

export interface Regression extends Finding {
  /** When it was confirmed. */
  readonly afterTrials: number;
  readonly afterMs: number;
}

export interface DifferentialResult {
  readonly counts: PairCounts;
  readonly regressions: readonly Regression[];
  /** Failures that only the new build showed, but too rarely to rule out chance. */
  readonly unconfirmed: readonly Finding[];
  readonly shared: readonly Finding[];
  /** Failures that only the old build showed. */
  readonly oldOnly: readonly Finding[];
  readonly improvements: readonly Finding[];
}

export function differentialExitCode({ counts, regressions }: DifferentialResult, interrupted = false): number {
  return exitCodeFor({
    interrupted,
    invalid: regressions.some(({ failure }) => failure !== undefined),
    failed: regressions.length > 0,
    unknown: counts.unknown === counts.trials,
  });
}

export async function differentialSearch(options: DifferentialOptions): Promise<DifferentialResult> {
  const search = new Search(options);
  const aborted = new Promise((resolve) => options.signal.addEventListener('abort', resolve, { once: true }));
  await Promise.race([Promise.all(Array.from({ length: options.threads }, () => search.work())), aborted]);
  return search.result();
}

type Purpose = 'trials' | 'failures' | 'suspects';

class Search {
  readonly #options: DifferentialOptions;
  readonly #comparer: PairComparer;
  readonly #failures = new FailureRates();
  readonly #trends = new MetricTrends();
  readonly #suspects = new SuspectPlans(this.#trends);
  readonly #simplifiers = new Map<string, Simplifier>();
  readonly #regressions = new Map<string, Regression>();
  readonly #counts: PairCounts = { trials: 0, equal: 0, mixed: 0, unknown: 0, impossible: 0, repeats: 0 };
  /** The last schedule of each trial that has started. */
  readonly #schedules: number[] = [];
  readonly #costs: Record<Purpose, number> = { trials: 0, failures: 0, suspects: 0 };

  constructor(options: DifferentialOptions) {
    this.#options = options;
    this.#comparer = new PairComparer(options.minChange);
  }

  /** Keeps one thread busy until nothing is left to do. */
  async work(): Promise<void> {
    const isDecided = (name: string): boolean => this.#regressions.has(name);
    while (!this.#mustStop()) {
      const phase = this.#phase();
      const repeated = this.#failures.takeRepeat(isDecided, phase);
      if (repeated !== undefined) {
        await this.#repeat(repeated.trial, repeated.failure);
        continue;
      }
      if (phase === 'overdue') return;
      const mayConfirm =
        (phase === 'ending' || this.#counts.trials >= TRIALS_BEFORE_CONFIRMATION) &&
        this.#costs.suspects <= this.#costs.trials * CONFIRMATION_FRACTION;
      const confirmation = mayConfirm ? this.#suspects.take(isDecided) : undefined;
      if (confirmation !== undefined) await this.#confirm(confirmation);
      else if (phase === 'ending') return;
      else await this.#runPair(this.#schedules.length, 'trials');
    }
  }

  result(): DifferentialResult {
    const others = this.#failures.all.filter(({ name }) => !this.#regressions.has(name));
    return {
      counts: { ...this.#counts },
      regressions: [...this.#regressions.values()],
      unconfirmed: others.filter((each) => each.old === 0),
      shared: others.filter((each) => each.old > 0 && each.new > 0),
      oldOnly: others.filter((each) => each.new === 0),
      improvements: [...this.#trends.improvements.values()],
    };
  }

  #phase(): Phase {
    const { seeds = Infinity, budgetMs = Infinity, elapsedMs } = this.#options;
    const started = this.#schedules.length;
    if (started === 0 || (started < seeds && elapsedMs() < budgetMs)) return 'searching';
    return elapsedMs() < budgetMs + Math.max(MIN_OVERTIME_MS, budgetMs / 2) ? 'ending' : 'overdue';
  }

  #mustStop(): boolean {
    const { signal, all } = this.#options;
    return signal.aborted || (!all && this.#regressions.size > 0);
  }

  async #confirm(confirmation: PlanConfirmation): Promise<void> {
    while (!confirmation.isOver && !this.#mustStop()) {
      this.#report(confirmation.add(await this.#runPair(confirmation.example.trial, 'suspects')));
    }
  }

  async #repeat(trial: number, failure: string): Promise<void> {
    const simplifier = entryOf(this.#simplifiers, `${trial} ${failure}`, () => new Simplifier());
    const attempt = simplifier.next();
    const differences = await this.#runPair(trial, 'failures', { failure, steps: attempt.steps });
    const hasRecurred = differences.get(failure)?.sign === 1;
    simplifier.add(attempt, hasRecurred);
    if (attempt.isTentative && !hasRecurred) this.#failures.discountPair(trial);
  }

  /** Runs the trial's next schedule. */
  async #runPair(trial: number, purpose: Purpose, simplification?: Simplification): Promise<Differences> {
    const schedule = (this.#schedules[trial] ?? -1) + 1;
    this.#schedules[trial] = schedule;
    const pair = await this.#options.run({ trial, schedule, simplification });
    if (pair === undefined) {
      this.#counts.impossible++;
      return new Map();
    }
    this.#costs[purpose] += costOf(pair);
    const differences = this.#comparer.compare(pair);
    if (schedule === 0) this.#screen(pair, differences);
    else this.#counts.repeats++;
    this.#report(this.#failures.add(pair, differences));
    this.#options.onProgress(this.#counts, this.#regressions.size);
    return differences;
  }

  #screen(pair: Pair, differences: Differences): void {
    const isEqual = pair.old.historyHash === pair.new.historyHash;
    this.#counts.trials++;
    this.#counts.equal += Number(isEqual);
    this.#counts.mixed += Number(pair.isMixed);
    this.#counts.unknown += Number(isUnknown(pair.old) || isUnknown(pair.new));
    // Logs are not in the history.
    if (isEqual && [...differences.values()].every(({ sign }) => sign === 0)) return;
    this.#report(this.#trends.add(pair, differences));
    this.#suspects.add(pair, differences);
  }

  #report(findings: readonly Finding[]): void {
    const when = { afterTrials: this.#counts.trials, afterMs: Math.round(this.#options.elapsedMs()) };
    for (const finding of findings)
      if (!this.#regressions.has(finding.name)) this.#regressions.set(finding.name, { ...finding, ...when });
  }
}

const isUnknown = ({ failures }: RunOutcome): boolean =>
  failures.size > 0 && [...failures.values()].every(({ verdict }) => verdict === 'unknown');

const MAX_PLANS = 40;
const SUSPECTS_PER_PLAN = 4;

/**
 * The trials in whose first pair the new build was worse. Once histories differ most pairs are, in some metric, so they have to be
 * ranked.
 */
class SuspectPlans {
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
