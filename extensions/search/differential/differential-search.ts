/**
 * Searches for what a change broke: it runs plans with both builds, and repeats suspect ones. The caller supplies
 * threads and the clock.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import type { CodeChange } from '../../go/services/change/code-change.ts';
import type { ExploreOptions } from '../explore.ts';
import { searchLoop } from '../search-loop.ts';
import { type Difference, type Differences, PairComparer } from './differences.ts';
import { alphaSpending } from './error-rates.ts';
import { type Expectation, FailureRates, type Phase } from './failure-rates.ts';
import { FailureRepeats } from './failure-repeats.ts';
import { MetricTrends } from './metric-trends.ts';
import { exampleOf, type Finding, type Pair, type PairTask, type PlanSource, planOf, type RunOutcome } from './pair.ts';
import { PlanConfirmation } from './plan-confirmation.ts';
import { type DifferentialResult, missingEvidenceIn, type PairCounts, type Regression } from './result.ts';
import { clueAt, estimatedCost, smallerPlans } from './smaller-plans.ts';
import { type SuspectPlan, SuspectPlans } from './suspect-plans.ts';

/** No further suspect plan is taken up while those before have cost more than this fraction of the trials' cost. */
const CONFIRMATION_FRACTION = 0.5;
/** A confirmation takes a dozen pairs, so it waits until one costs no more than this fraction of the trials so far. */
const MAX_SUSPECT_FRACTION = 0.2;
/** Ranking suspects needs an estimate of the noise. */
const TRIALS_BEFORE_CONFIRMATION = 4;
/** After the budget, open suspicions are followed for half of it, or for this long if it is more. */
const MIN_OVERTIME_MS = 30_000;
/**
 * A metric is confirmed on a smaller plan if that has at most this fraction of the cost, and at least this fraction of
 * the effect.
 */
const SMALLER = { cost: 0.6, effect: 0.5 };

export interface DifferentialOptions
  extends Pick<ExploreOptions, 'seeds' | 'budgetMs' | 'elapsedMs' | 'all' | 'threads' | 'signal'> {
  /** The smallest relative change of a metric that counts. */
  readonly minChange: number;
  /** Undefined if the builds have no Go source. */
  readonly change: CodeChange | undefined;
  readonly plans: PlanSource;
  /** Resolves to undefined if the task has no valid plan. */
  run(task: PairTask): Promise<Pair | undefined>;
  onProgress(counts: PairCounts, regressions: number): void;
}

export async function differentialSearch(options: DifferentialOptions): Promise<DifferentialResult> {
  const search = new Search(options);
  const { change } = options;
  // No run could tell the builds apart.
  if (change?.guards?.length === 0) {
    const missingEvidence =
      change.lines.length === 0 ? undefined : 'no changed line is a part of the simulated program';
    return { ...search.result(), missingEvidence };
  }
  await searchLoop(options.threads, () => search.startNext(), options.signal);
  return search.result();
}

type Purpose = 'trials' | 'failures' | 'suspects';

interface ComparedPair {
  readonly pair: Pair;
  readonly differences: Differences;
}

class Search {
  readonly #options: DifferentialOptions;
  readonly #comparer: PairComparer;
  readonly #regressions = new Map<string, Regression>();
  readonly #failures = new FailureRates((name) => this.#regressions.has(name));
  readonly #repeats = new Map<string, FailureRepeats>();
  readonly #trends = new MetricTrends();
  readonly #suspects = new SuspectPlans(this.#trends);
  readonly #nextPlanLevel = alphaSpending('onePlan');
  readonly #changedBlocks: readonly number[];
  readonly #counts: PairCounts;
  /** The last schedule of each trial that has started. */
  readonly #schedules: number[] = [];
  readonly #costs: Record<Purpose, number> = { trials: 0, failures: 0, suspects: 0 };

  constructor(options: DifferentialOptions) {
    const { lines = [], words } = options.change ?? {};
    this.#options = options;
    this.#comparer = new PairComparer(options.minChange, words);
    this.#changedBlocks = lines.flatMap(({ blocks }) => blocks);
    const reached = lines.length === 0 ? undefined : 0;
    this.#counts = { trials: 0, reached, newOnly: 0, equal: 0, mixed: 0, unknown: 0, impossible: 0, repeats: 0 };
  }

  /** Starts the most urgent work. Returns undefined if nothing is left to do. */
  startNext(): Promise<void> | undefined {
    if (this.#mustStop()) return undefined;
    const phase = this.#phase();
    const repeated = this.#failures.takeRepeat(phase);
    if (repeated !== undefined) return this.#repeat(repeated.name, repeated.first);
    if (phase === 'overdue') return undefined;
    const mayConfirm =
      (phase === 'ending' || this.#counts.trials >= TRIALS_BEFORE_CONFIRMATION) &&
      this.#costs.suspects <= this.#costs.trials * CONFIRMATION_FRACTION;
    const maxCost = phase === 'ending' ? Infinity : this.#costs.trials * MAX_SUSPECT_FRACTION;
    const suspect = mayConfirm ? this.#suspects.take(this.#isSettled, maxCost) : undefined;
    if (suspect !== undefined) return this.#examine(suspect);
    return phase === 'searching' || this.#lacksTrials() ? this.#runTrial() : undefined;
  }

  result(): DifferentialResult {
    const recurring = this.#failures.newOnly.filter(({ status }) => status === 'regression');
    this.#report(recurring.map(({ status: _, recurrence: __, ...finding }) => finding));
    const failures = this.#failures.all.filter(({ name }) => !this.#regressions.has(name));
    const effectsOf = (cause: string) => failures.filter(({ name }) => this.#failures.causeOf(name) === cause);
    const regressions = [...this.#regressions.values()].map((regression) => {
      const effects = effectsOf(regression.name).map(({ name }) => name);
      return effects.length === 0 ? regression : { ...regression, effects };
    });
    const isEffect = (name: string): boolean => this.#regressions.has(this.#failures.causeOf(name) ?? '');
    return {
      counts: { ...this.#counts },
      regressions,
      unconfirmed: this.#failures.newOnly.filter(({ name }) => !this.#regressions.has(name) && !isEffect(name)),
      shared: failures.filter((each) => each.old > 0 && each.new > 0),
      oldOnly: failures.filter((each) => each.new === 0),
      improvements: [...this.#trends.improvements.values()],
      missingEvidence: missingEvidenceIn(this.#counts),
    };
  }

  #phase(): Phase {
    const { budgetMs = Infinity, elapsedMs } = this.#options;
    if (this.#schedules.length === 0 || (this.#hasSeeds() && elapsedMs() < budgetMs)) return 'searching';
    return elapsedMs() < budgetMs + Math.max(MIN_OVERTIME_MS, budgetMs / 2) ? 'ending' : 'overdue';
  }

  /** A plan that was discarded does not count, unless as many were discarded as were asked for. */
  #hasSeeds(): boolean {
    const { seeds = Infinity } = this.#options;
    return this.#schedules.length - Math.min(seeds, this.#counts.impossible) < seeds;
  }

  /** A few more trials would turn `unknown` into a result. */
  #lacksTrials(): boolean {
    const { reached, trials, unknown } = this.#counts;
    const isHopeless = reached === 0 || unknown === trials || this.#regressions.size > 0;
    return this.#hasSeeds() && !isHopeless && missingEvidenceIn(this.#counts) !== undefined;
  }

  #mustStop(): boolean {
    const { signal, all } = this.#options;
    return signal.aborted || (!all && this.#regressions.size > 0);
  }

  async #runTrial(): Promise<void> {
    const { recipe, end } = this.#options.plans.next();
    const compared = await this.#run({ trial: this.#schedules.length, recipe }, 'trials');
    end(compared?.pair);
    if (compared === undefined) return;
    const { pair, differences } = compared;
    const counts = this.#counts;
    const isEqual = pair.divergesAtMs === undefined;
    counts.trials++;
    if (counts.reached !== undefined)
      counts.reached += Number(this.#changedBlocks.some((one) => pair.reached.has(one)));
    counts.newOnly += Number(pair.isNewOnly);
    counts.equal += Number(isEqual && !pair.isNewOnly);
    counts.mixed += Number(pair.isMixed);
    counts.unknown += Number(isUnknown(pair.old) || isUnknown(pair.new));
    // Logs are not in the history.
    if (!isEqual || [...differences.values()].some(({ sign }) => sign !== 0)) {
      this.#report(this.#trends.add(pair, differences));
      this.#suspects.add(pair, differences);
    }
    this.#count(compared);
  }

  /**
   * A plan that has not shown the failure yet is only probed: the old build runs if the new one fails, and that is no
   * evidence.
   */
  async #repeat(name: string, first: Pair): Promise<void> {
    const { trial } = first;
    const repeats = this.#repeats.getOrInsertComputed(
      `${trial} ${name}`,
      () => new FailureRepeats(planOf(first), smallerFor(name, first)),
    );
    const { plan, rate, end } = repeats.next();
    const isRelative = first.new.failures.get(name)?.isRelative === true;
    const expected = rate === undefined || isRelative ? undefined : { name, rate };
    const mode = { isIndependent: expected !== undefined, isProbe: rate === undefined && !isRelative };
    const compared = await this.#run({ trial, recipe: { type: 'given', plan }, ...mode }, 'failures');
    const sign = compared?.differences.get(name)?.sign;
    end(compared && sign === 1);
    if (compared === undefined) return;
    if (rate === undefined) this.#failures.addProbe(compared.pair, compared.differences, name);
    else this.#count(compared, expected);
  }

  /** Tests a suspect on each smaller plan that shows it, and later on its own. */
  async #examine({ pair, worse, isMinimal }: SuspectPlan): Promise<void> {
    if (isMinimal) return this.#confirm(pair, worse);
    const [name, { logRatio, failure }] = [...worse][0] as [string, Difference];
    const maxCost = SMALLER.cost * estimatedCost(planOf(pair));
    // A known failure that is no more frequent overall will hardly recur, which one more pair shows.
    const plans = failure === undefined || this.#failures.isMoreFrequent(name) ? smallerFor(name, pair) : [];
    for (const plan of plans.filter((each) => estimatedCost(each) <= maxCost)) {
      const smaller = await this.#runAgain(pair.trial, plan);
      const shown = smaller?.differences.get(name);
      if (smaller && shown?.sign === 1 && shown.logRatio >= SMALLER.effect * logRatio)
        await this.#confirm(smaller.pair, new Map([[name, shown]]));
      if (this.#regressions.has(name) || this.#mustStop()) return;
    }
    this.#suspects.add(pair, worse, true);
  }

  async #confirm(pair: Pair, suspects: Differences): Promise<void> {
    const confirmation = new PlanConfirmation(exampleOf(pair), suspects, this.#nextPlanLevel());
    while (!confirmation.isOver && !this.#mustStop())
      this.#report(confirmation.add((await this.#runAgain(pair.trial, planOf(pair)))?.differences ?? new Map()));
  }

  async #runAgain(trial: number, plan: Plan): Promise<ComparedPair | undefined> {
    const compared = await this.#run({ trial, recipe: { type: 'given', plan } }, 'suspects');
    if (compared !== undefined) this.#count(compared);
    return compared;
  }

  /** Runs the trial's next schedule. */
  async #run(task: Omit<PairTask, 'schedule'>, purpose: Purpose): Promise<ComparedPair | undefined> {
    const schedule = (this.#schedules[task.trial] ?? -1) + 1;
    this.#schedules[task.trial] = schedule;
    const pair = await this.#options.run({ ...task, schedule });
    if (pair === undefined) {
      if (schedule === 0) this.#counts.impossible++;
      return undefined;
    }
    this.#costs[purpose] += pair.cost;
    if (schedule > 0) this.#counts.repeats++;
    return { pair, differences: this.#comparer.compare(pair) };
  }

  #count({ pair, differences }: ComparedPair, expected?: Expectation): void {
    this.#report(this.#failures.add(pair, differences, expected));
    this.#options.onProgress(this.#counts, this.#regressions.size);
  }

  /** Metrics that one pair confirms together are one finding, under the most specific title. */
  #report(findings: readonly Finding[]): void {
    const when = { afterTrials: this.#counts.trials, afterMs: Math.round(this.#options.elapsedMs()) };
    const fresh = new Map(findings.filter(({ name }) => !this.#isSettled(name)).map((each) => [each.name, each]));
    const metrics = [...fresh.values()].filter(({ failure }) => failure === undefined);
    const [, ...effects] = metrics.map(({ name }) => name).sort((a, b) => b.length - a.length);
    for (const [name, finding] of fresh) {
      const isMain = finding.failure === undefined && effects.length > 0;
      if (!effects.includes(name)) this.#regressions.set(name, { ...finding, ...when, ...(isMain && { effects }) });
    }
  }

  readonly #isSettled = (name: string): boolean =>
    this.#regressions.has(name) ||
    this.#failures.causeOf(name) !== undefined ||
    [...this.#regressions.values()].some(({ effects }) => effects?.includes(name));
}

/** The cause of a failure is sought at its own time, and that of anything else where the histories part. */
function smallerFor(name: string, pair: Pair): Plan[] {
  const atMs = pair.new.failures.get(name)?.atMs ?? Infinity;
  const [own, first] = [clueAt(pair.new, atMs), clueAt(pair.new, pair.divergesAtMs ?? atMs)];
  return smallerPlans(planOf(pair), name, {
    atMs,
    causeMs: pair.divergesAtMs,
    actions: [...own.actions, ...first.actions],
  });
}

const isUnknown = ({ failures }: RunOutcome): boolean =>
  failures.size > 0 && [...failures.values()].every(({ verdict }) => verdict === 'unknown');
