/**
 * Compares how often the builds show each failure, over all pairs. If they are alike, a failure in one run of a pair is
 * as likely on either side, whichever plan was chosen and why. So the plans that showed it can be repeated until the
 * test decides.
 *
 * A failure that only the new build has shown is judged by the gate's rule for recurrence. A search meets many failures
 * and looks after every pair, so while it has time it goes on repeating one until a sequential test agrees.
 */
import type { Frequency } from '../../../domain/slo/decision/fisher.ts';
import { judgeRecurrence, type Recurrence } from '../../../domain/slo/decision/recurrence.ts';
import { type Difference, DifferenceSums, type Differences } from './differences.ts';
import { alphaSpending, newFailureFactor, sequentialSignP } from './error-rates.ts';
import { ALL_PLANS, type Example, exampleOf, type Finding, type Pair, type RunFailure } from './pair.ts';
import { NO_CRASH } from './run-failures.ts';

/** A failure that the old build has too must be more than this many times as frequent. */
const RATE_RATIO = 2;
/** One occurrence with the old build outweighs this many with the new one, when plans are chosen for repetition. */
const OLD_WEIGHT = 4;
/** A plan that shows a failure in more than this fraction of its pairs is repeated at once. */
const FREQUENT = 1 / 3;
/** A plan is given up below this fraction. */
const TOO_RARE = 1 / 150;
/** From this lead on, a confirmation counts as under way. */
const CLEAR_LEAD = 3;

/** `ending`: no further trial starts. `overdue`: only confirmations that need few more runs continue. */
export type Phase = 'searching' | 'ending' | 'overdue';

/** A failure that a pair with independent schedules was run for, and the rate that was expected of it beforehand. */
export interface Expectation {
  readonly name: string;
  readonly rate: number;
}

/** What the rule for recurrence says of a failure that only the new build has shown. */
export interface NewFailure extends Finding {
  readonly status: Recurrence['status'];
  /** How often the new build had it on the plan of its example. */
  readonly recurrence: Frequency;
}

interface FailureRecord {
  failure: RunFailure;
  example: Example;
  readonly sums: DifferenceSums;
  /** By trial, the pairs in which only the new build had it, and the first of them. */
  readonly hits: Map<number, { readonly first: Pair; count: number }>;
  /** The significance levels for "only the new build has it" and "it is more frequent". */
  readonly levels: { readonly isNew: number; readonly rate: number };
  /**
   * The e-value of "only the new build has it". Undefined before the first occurrence, which raises the suspicion and
   * so is no evidence.
   */
  evidence: number | undefined;
  /** The failures that preceded it in every run that only the new build had it in. */
  precededBy: readonly string[] | undefined;
}

export class FailureRates {
  readonly #records = new Map<string, FailureRecord>();
  readonly #pairsByTrial = new Map<number, number>();
  readonly #nextLevel = { isNew: alphaSpending('newFailure'), rate: alphaSpending('failureRate') };
  readonly #isDecided: (name: string) => boolean;
  #pairs = 0;
  #repeats = 0;

  constructor(isDecided: (name: string) => boolean) {
    this.#isDecided = isDecided;
  }

  /** Returns the failures of this pair that are now shown to be regressions. */
  add(pair: Pair, differences: Differences, expected?: Expectation): Finding[] {
    this.#pairs++;
    this.#pairsByTrial.set(pair.trial, (this.#pairsByTrial.get(pair.trial) ?? 0) + 1);
    for (const [name, difference] of differences)
      if (difference.failure !== undefined) this.#recordOf(name, difference, pair).sums.add(difference);
    const missed = expected && differences.get(expected.name)?.sign !== 1 && this.#records.get(expected.name);
    if (missed && missed.evidence !== undefined) missed.evidence *= newFailureFactor(false, expected.rate);
    const hits = [...pair.new.failures].filter(([name]) => differences.get(name)?.sign === 1);
    return hits.flatMap(([name, failure], index) => {
      const record = this.#records.get(name) as FailureRecord;
      const factor = newFailureFactor(true, expected?.name === name ? expected.rate : 0);
      record.evidence = record.evidence === undefined ? 1 : record.evidence * factor;
      // A crash follows from no other failure, but it can be a case of a more general one.
      const earlier = hits
        .slice(0, index)
        .flatMap(([other]) => (failure.property !== NO_CRASH || name.startsWith(`${other}: `) ? other : []));
      record.precededBy = earlier.filter((other) => record.precededBy?.includes(other) ?? true);
      if (record.hits.size === 0) Object.assign(record, { failure, example: exampleOf(pair) });
      const { first = pair, count = 0 } = record.hits.get(pair.trial) ?? {};
      record.hits.set(pair.trial, { first, count: count + 1 });
      return isRegression(record) && this.causeOf(name) === undefined ? [this.#finding(name, record)] : [];
    });
  }

  /**
   * A probe is no evidence against the new build, since the old one ran only because the new one failed. It counts if
   * the old build has the failure `name`, and as the first occurrence of another failure, which is no evidence either.
   */
  addProbe(pair: Pair, differences: Differences, name: string): void {
    const [record, sign] = [this.#records.get(name), differences.get(name)?.sign];
    if (record !== undefined && sign === 1)
      Object.assign(record, { failure: pair.new.failures.get(name), example: exampleOf(pair) });
    const isNew = (other: string): boolean => sign !== 1 && !this.#records.has(other);
    const counted = [...differences].filter(
      ([other, each]) => each.failure && (other === name ? sign !== 1 : isNew(other)),
    );
    if (counted.length > 0) this.add(pair, new Map(counted));
  }

  /** Returns the new failure without which this one has never occurred, if there is one. It then stands for both. */
  causeOf(name: string): string | undefined {
    const { precededBy = [] } = this.#records.get(name) ?? {};
    return precededBy.find((other) => this.#isDecided(other) || this.#records.get(other)?.sums.old === 0);
  }

  /**
   * Returns a failure to repeat now, and a pair that showed it. A rare failure's share of the search doubles with each
   * occurrence.
   */
  takeRepeat(phase: Phase): { readonly name: string; readonly first: Pair } | undefined {
    let best: { name: string; first: Pair; priority: number } | undefined;
    for (const [name, { sums, hits }] of this.#records) {
      const lead = sums.new - OLD_WEIGHT * sums.old;
      if (lead <= 0 || this.#isDecided(name) || this.causeOf(name) !== undefined) continue;
      const hasBudget =
        phase === 'searching'
          ? this.#repeats < this.#pairsByTrial.size * 2 ** (lead - 2)
          : phase === 'ending' && lead >= CLEAR_LEAD;
      for (const [trial, { first, count }] of hits) {
        const runs = this.#pairsByTrial.get(trial) ?? 1;
        const priority = (count / runs) * lead;
        if (priority <= (best?.priority ?? 0)) continue;
        const isOpen = phase !== 'overdue' && sums.old === 0 && needsRuns(judgeNew({ count, runs }));
        if (isOpen || count / runs > (hasBudget ? TOO_RARE : FREQUENT)) best = { name, first, priority };
      }
    }
    if (best !== undefined) this.#repeats++;
    return best;
  }

  isMoreFrequent(name: string): boolean {
    const { worse = 0, better = 0 } = this.#records.get(name)?.sums ?? {};
    return worse > RATE_RATIO * better;
  }

  /** Every failure that a build has shown. */
  get all(): Finding[] {
    return [...this.#records].map(([name, record]) => this.#finding(name, record));
  }

  /** Each is judged on every plan that has shown it, and on all pairs together. The worst result counts. */
  get newOnly(): NewFailure[] {
    return [...this.#records].flatMap(([name, record]) => {
      if (record.sums.old > 0) return [];
      const onPlan = (trial: number): Frequency => ({
        count: record.hits.get(trial)?.count ?? 0,
        runs: this.#pairsByTrial.get(trial) ?? 1,
      });
      const frequencies = [...[...record.hits.keys()].map(onPlan), { count: record.sums.new, runs: this.#pairs }];
      const statuses = frequencies.map((each) => judgeNew(each).status);
      const status = (['regression', 'undecided'] as const).find((each) => statuses.includes(each)) ?? 'flaky';
      return { ...this.#finding(name, record), status, recurrence: onPlan(record.example.trial) };
    });
  }

  #recordOf(name: string, { failure, sign }: Difference, pair: Pair): FailureRecord {
    const record = this.#records.get(name) ?? {
      failure: failure as RunFailure,
      example: exampleOf(pair),
      sums: new DifferenceSums(),
      hits: new Map(),
      levels: { isNew: sign > 0 ? this.#nextLevel.isNew() : 0, rate: this.#nextLevel.rate() },
      evidence: undefined,
      precededBy: undefined,
    };
    this.#records.set(name, record);
    return record;
  }

  #finding(name: string, { failure, example, sums }: FailureRecord): Finding {
    return { name, failure, unit: 'runs', old: sums.old, new: sums.new, pairs: this.#pairs, scope: ALL_PLANS, example };
  }
}

const judgeNew = (after: Frequency): Recurrence => judgeRecurrence({ count: 0, runs: after.runs }, after);

const needsRuns = ({ priority }: Recurrence): boolean => priority !== 'spare';

/** Whether the sequential test agrees, so that no further pair is needed. */
function isRegression({ sums, levels, evidence = 1 }: FailureRecord): boolean {
  if (sums.old === 0) return evidence * levels.isNew >= 1;
  const p = sequentialSignP(sums.worse, sums.better, RATE_RATIO / (RATE_RATIO + 1));
  return sums.new > RATE_RATIO * sums.old && p <= levels.rate;
}
