/**
 * Compares each metric over the first pairs of all trials, and of those that share a kind of fault or an option. This
 * takes no further runs.
 */
import { type Difference, DifferenceSums, type Differences } from './differences.ts';
import { alphaSpending, sequentialSignP } from './error-rates.ts';
import { ALL_PLANS, type Example, exampleOf, type Finding, type Pair } from './pair.ts';

/** Above one half, so that a negligible shift of a noisy metric does not become significant in a long search. */
const CHANCE = 0.6;
/** The pairs that changed in one direction must outnumber the others by this fraction of all. */
const MIN_NET_FRACTION = 0.25;
/** The standard deviation of a log ratio that is assumed before there are any. */
const PRIOR_DEVIATION = 0.3;

interface Trend {
  readonly sums: DifferenceSums;
  readonly level: number;
  /** The sum of the squares of the negative log ratios. A regression does not inflate this estimate of the noise. */
  squares: number;
}

export class MetricTrends {
  readonly improvements = new Map<string, Finding>();
  readonly #trends = new Map<string, Trend>();
  readonly #nextLevel = { all: alphaSpending('allPlans'), stratum: alphaSpending('stratum') };

  /** Returns the metrics of this pair that are now shown to be regressions. */
  add(pair: Pair, differences: Differences): Finding[] {
    const regressions: Finding[] = [];
    for (const scope of scopesOf(pair)) {
      for (const [name, difference] of differences) {
        const trend = this.#trend(scope, name);
        trend.sums.add(difference);
        trend.squares += Math.min(0, difference.logRatio) ** 2;
        if (difference.failure !== undefined || !hasChanged(trend, difference.sign)) continue;
        const finding = {
          name,
          unit: difference.unit,
          error: difference.error,
          ...trend.sums.means,
          scope,
          example: exampleOf(pair),
        };
        if (difference.sign > 0) regressions.push(finding);
        else if (scope === ALL_PLANS || !this.improvements.has(name)) this.improvements.set(name, finding);
      }
    }
    return regressions;
  }

  /** Ranks a difference of an added pair: by its size relative to the noise, and by what similar plans have shown. */
  suspicion(example: Example, name: string, { logRatio }: Difference): number {
    const { sums, squares } = this.#trend(ALL_PLANS, name);
    const deviation = Math.sqrt((2 * squares + PRIOR_DEVIATION ** 2) / sums.pairs);
    const similar = scopesOf(example).map((scope) => this.#trend(scope, name).sums);
    const p = Math.min(...similar.map(({ worse, better }) => sequentialSignP(worse, better, CHANCE)));
    return 2 * Math.log(logRatio / deviation) - Math.log(p);
  }

  #trend(scope: string, name: string): Trend {
    const key = `${scope}\n${name}`;
    const nextLevel = scope === ALL_PLANS ? this.#nextLevel.all : this.#nextLevel.stratum;
    return this.#trends.getOrInsertComputed(key, () => ({
      sums: new DifferenceSums(),
      level: nextLevel(),
      squares: 0,
    }));
  }
}

const scopesOf = ({ strata }: Example): string[] => [ALL_PLANS, ...strata.map((stratum) => `plans with ${stratum}`)];

function hasChanged({ sums, level }: Trend, sign: number): boolean {
  const [along, against] = sign > 0 ? [sums.worse, sums.better] : [sums.better, sums.worse];
  return (
    sign * (sums.new - sums.old) > 0 &&
    along - against >= MIN_NET_FRACTION * sums.pairs &&
    sequentialSignP(along, against, CHANCE) <= level
  );
}
