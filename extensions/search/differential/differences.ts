/** How the two runs of a pair differ. */

import { wordsOf } from '../../go/services/change/code-change.ts';
import type { Measure, Pair, RunFailure, RunOutcome, Sides } from './pair.ts';

export interface Difference extends Sides<number> {
  readonly unit: string;
  /** The largest change that does not count. */
  readonly tolerance: number;
  /** 1 if the new build is worse by more than that, and -1 if it is better. */
  readonly sign: number;
  readonly logRatio: number;
  /** Set if the values are 1 for a run with this failure, and 0 for one without. */
  readonly failure?: RunFailure | undefined;
  readonly error?: string | undefined;
}

/** By a failure's signature or a measure's title. */
export type Differences = ReadonlyMap<string, Difference>;

/** On one plan, a failure must occur in this much larger a fraction of the runs. */
const FAILURE = { unit: 'runs', least: 0.4, margin: 0 };

export class PairComparer {
  readonly #minChange: number;
  readonly #changedWords: ReadonlySet<string> | undefined;
  readonly #oldMessages = new Set<string>();

  /** `changedWords` are those of the strings that the change has touched, if it is known which. */
  constructor(minChange: number, changedWords?: readonly string[]) {
    this.#minChange = minChange;
    this.#changedWords = changedWords && new Set(changedWords);
  }

  compare(pair: Pair): Differences {
    const differences = new Map<string, Difference>();
    for (const [name, failure] of new Map([...pair.old.failures, ...pair.new.failures])) {
      // A violation is no better than an unknown verdict.
      if (failure.verdict === 'unknown' && [pair.old, pair.new].some((run) => violates(run, failure.property)))
        continue;
      const [before, after] = [Number(pair.old.failures.has(name)), Number(pair.new.failures.has(name))];
      differences.set(name, { ...this.#difference(before, after, FAILURE), failure });
    }
    // A failure distorts metrics: a member that has crashed sends nothing.
    if ([...differences.values()].some(({ sign }) => sign !== 0)) return differences;
    for (const [name, measure] of new Map([...pair.old.measures, ...pair.new.measures])) {
      if (measure.type === 'log' && pair.old.measures.has(name)) this.#oldMessages.add(name);
      if (measure.type === 'log' && this.#mayBeNewText(name)) continue;
      const absent = measure.type === 'sample' ? undefined : 0;
      const [before, after] = [pair.old, pair.new].map(({ measures }) => measures.get(name)?.value ?? absent);
      if (before !== undefined && after !== undefined) differences.set(name, this.#difference(before, after, measure));
    }
    return differences;
  }

  /** A message that was added or reworded is no regression. */
  #mayBeNewText(name: string): boolean {
    if (this.#oldMessages.has(name)) return false;
    return this.#changedWords === undefined || wordsOf(name).some((word) => this.#changedWords?.has(word));
  }

  #difference(
    before: number,
    after: number,
    { unit, least, margin, error }: Omit<Measure, 'value' | 'type'>,
  ): Difference {
    const tolerance = Math.max(least, margin * this.#minChange * Math.min(before, after));
    const sign = Math.abs(after - before) > tolerance ? Math.sign(after - before) : 0;
    const logRatio = Math.log((after + least) / (before + least));
    return { old: before, new: after, unit, tolerance, sign, logRatio, error };
  }
}

const violates = ({ failures }: RunOutcome, name: string): boolean =>
  [...failures.values()].some(({ verdict, property }) => verdict === 'invalid' && property === name);

/** The sums of one quantity's differences over several pairs. */
export class DifferenceSums {
  pairs = 0;
  worse = 0;
  better = 0;
  old = 0;
  new = 0;
  tolerance = 0;

  add(difference: Difference): void {
    this.pairs++;
    this.worse += Number(difference.sign > 0);
    this.better += Number(difference.sign < 0);
    this.old += difference.old;
    this.new += difference.new;
    this.tolerance += difference.tolerance;
  }

  get means(): Sides<number> & { readonly pairs: number } {
    return { old: this.old / this.pairs, new: this.new / this.pairs, pairs: this.pairs };
  }
}
