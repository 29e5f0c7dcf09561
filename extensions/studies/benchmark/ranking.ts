/** Orders systems by one column, only as far as their differences are significant. Lower is better. */
import { DEFAULT_CHANGE } from '../../../domain/slo/compare.ts';
import { holm, mannWhitneyP } from '../../../domain/slo/rank-tests.ts';
import { type Estimate, MIN_RUNS_FOR_INTERVAL } from './estimates.ts';

/** The probability that one ranking separates any two systems that do not differ. */
const ALPHA = 0.05;

/** With fewer runs, a system's tests could not succeed, and would only raise the bar for the others. */
export const hasEnoughRuns = ({ runs }: Estimate): boolean => runs.length >= MIN_RUNS_FOR_INTERVAL;

export class Ranking {
  readonly #all: readonly Estimate[];
  readonly #ordered: readonly (readonly [better: Estimate, worse: Estimate])[];

  /**
   * Each pair gets a two-sided Mann-Whitney test, with Holm's correction, and must differ by more than the margin of
   * `compare`.
   */
  constructor(estimates: readonly Estimate[]) {
    const all = estimates.filter(hasEnoughRuns);
    this.#all = all;
    const pairs = all.flatMap((a, index) =>
      all.slice(index + 1).map((b) => {
        const pair = a.value <= b.value ? ([a, b] as const) : ([b, a] as const);
        return { pair, p: 2 * mannWhitneyP(pair[0].values, pair[1].values) };
      }),
    );
    const isSignificant = holm(pairs, ({ p }) => p, pairs.length, ALPHA);
    this.#ordered = pairs
      .map(({ pair }) => pair)
      .filter(
        ([better, worse], index) => isSignificant[index] && knownValue(worse) > better.value * (1 + DEFAULT_CHANGE),
      );
  }

  differ(a: Estimate, b: Estimate): boolean {
    return this.#ordered.some((pair) => a !== b && pair.includes(a) && pair.includes(b));
  }

  /**
   * Returns the ranks that the system may have, such as `1` or `2-5`. Undefined if it has too few runs, or no two
   * systems differ.
   */
  rankOf(estimate: Estimate): string | undefined {
    if (this.#ordered.length === 0 || !hasEnoughRuns(estimate)) return undefined;
    const best = 1 + this.#ordered.filter(([, worse]) => worse === estimate).length;
    const worst = this.#all.length - this.#ordered.filter(([better]) => better === estimate).length;
    return best === worst ? `${best}` : `${best}-${worst}`;
  }
}

const knownValue = ({ value, atLeast }: Estimate): number => (Number.isFinite(value) ? value : atLeast);
