/**
 * Compares how often the builds show each failure, over all pairs. If they are alike, a failure in one run of a pair is as likely on either
 * side, whichever plan was chosen and why. So the plans that showed it can be repeated until the test decides.
 */
import { DifferenceSums, type Differences } from './differences.ts';
import { alphaSpending, sequentialSignP } from './error-rates.ts';
import { ALL_PLANS, type Example, exampleOf, type Finding, type Pair, type RunFailure } from './pair.ts';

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

interface FailureRecord {
  failure: RunFailure;
  example: Example;
  readonly sums: DifferenceSums;
  /** By trial, the pairs in which only the new build had it. */
  readonly hits: Map<number, number>;
  /** The significance levels for "only the new build has it" and "it is more frequent". */
  readonly levels: { readonly isNew: number; readonly rate: number };
}

export class FailureRates {
  readonly #records = new Map<string, FailureRecord>();
  readonly #pairsByTrial = new Map<number, number>();
  readonly #nextLevel = { isNew: alphaSpending('newFailure'), rate: alphaSpending('failureRate') };
  #pairs = 0;
  #repeats = 0;

  /** Returns the failures of this pair that are now shown to be regressions. */
  add(pair: Pair, differences: Differences): Finding[] {
    this.#pairs++;
    this.#pairsByTrial.set(pair.trial, (this.#pairsByTrial.get(pair.trial) ?? 0) + 1);
    return [...differences].flatMap(([name, difference]) => {
      const { failure, sign } = difference;
      if (failure === undefined) return [];
      const record: FailureRecord = this.#records.get(name) ?? {
        failure,
        example: exampleOf(pair),
        sums: new DifferenceSums(),
        hits: new Map(),
        levels: { isNew: sign > 0 ? this.#nextLevel.isNew() : 0, rate: this.#nextLevel.rate() },
      };
      this.#records.set(name, record);
      record.sums.add(difference);
      if (sign <= 0) return [];
      if (record.hits.size === 0) Object.assign(record, { failure, example: exampleOf(pair) });
      record.hits.set(pair.trial, (record.hits.get(pair.trial) ?? 0) + 1);
      return isRegression(record) ? [this.#finding(name, record)] : [];
    });
  }

  /** Returns a trial to repeat now. A rare failure's share of the search doubles with each occurrence. */
  takeRepeat(isDecided: (name: string) => boolean, phase: Phase): { trial: number; failure: string } | undefined {
    let best: { trial: number; failure: string; priority: number } | undefined;
    for (const [name, { sums, hits }] of this.#records) {
      const lead = sums.new - OLD_WEIGHT * sums.old;
      if (lead <= 0 || isDecided(name)) continue;
      const hasBudget =
        phase === 'searching'
          ? this.#repeats < this.#pairsByTrial.size * 2 ** (lead - 2)
          : phase === 'ending' && lead >= CLEAR_LEAD;
      for (const [trial, count] of hits) {
        const rate = count / (this.#pairsByTrial.get(trial) ?? 1);
        const priority = rate * lead;
        if (rate > (hasBudget ? TOO_RARE : FREQUENT) && priority > (best?.priority ?? 0))
          best = { trial, failure: name, priority };
      }
    }
    if (best !== undefined) this.#repeats++;
    return best;
  }

  /** A pair of this trial lacked a part of the plan, so it must not lower the rate at which the plan fails. */
  discountPair(trial: number): void {
    this.#pairsByTrial.set(trial, (this.#pairsByTrial.get(trial) ?? 1) - 1);
  }

  /** Every failure that a build has shown. */
  get all(): Finding[] {
    return [...this.#records].map(([name, record]) => this.#finding(name, record));
  }

  #finding(name: string, { failure, example, sums }: FailureRecord): Finding {
    return { name, failure, unit: 'runs', old: sums.old, new: sums.new, pairs: this.#pairs, scope: ALL_PLANS, example };
  }
}

function isRegression({ sums, levels }: FailureRecord): boolean {
  // The first occurrence raised the suspicion, and so is no evidence.
  if (sums.old === 0) return 0.5 ** (sums.new - 1) <= levels.isNew;
  const p = sequentialSignP(sums.worse, sums.better, RATE_RATIO / (RATE_RATIO + 1));
  return sums.new > RATE_RATIO * sums.old && p <= levels.rate;
}
