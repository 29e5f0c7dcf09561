/**
 * How many recoveries miss a threshold by chance. Each cluster has a rate of misses of its own, so its count is
 * beta-binomial, and the clusters are independent.
 */
import { meanOf, sumOf } from '../../../util/statistics.ts';

export interface MissModel {
  /** The mean rate of misses, between 0 and 1. */
  readonly rate: number;
  /** The correlation of two misses in one cluster, between 0 and 1. */
  readonly correlation: number;
}

/** Returns the probabilities of 0 to `limit` misses in one cluster. */
function betaBinomial(size: number, limit: number, { rate, correlation }: MissModel): number[] {
  const [a = 1, b = 1] = [rate, 1 - rate].map((share) => share * (1 / correlation - 1));
  let chance = 1;
  for (let index = 0; index < size; index++) chance *= (b + index) / (a + b + index);
  const chances = [chance];
  for (let count = 0; count < Math.min(size, limit); count++) {
    chance *= ((size - count) * (a + count)) / ((count + 1) * (b + size - count - 1));
    chances.push(chance);
  }
  return chances;
}

/** The probability of at most `limit` misses, in the clusters that have been added. */
export class ChanceOfAtMost {
  readonly #limit: number;
  readonly #model: MissModel;
  #byTotal: number[];

  /** `sizes` has the number of recoveries of each cluster. */
  constructor(limit: number, model: MissModel, sizes: readonly number[]) {
    this.#limit = limit;
    this.#model = model;
    this.#byTotal = Array.from({ length: limit + 1 }, (_, total) => Number(total === 0));
    for (const size of sizes) this.addCluster(size);
  }

  addCluster(size: number): void {
    const own = betaBinomial(size, this.#limit, this.#model);
    this.#byTotal = this.#byTotal.map((_, total, all) =>
      own.reduce((sum, chance, count) => (count > total ? sum : sum + chance * (all[total - count] ?? 0)), 0),
    );
  }

  get value(): number {
    return sumOf(this.#byTotal);
  }
}

/** Returns the intraclass correlation, by an analysis of variance. It is 0 if the clusters cannot show one. */
export function intraclassCorrelation(clusters: readonly (readonly number[])[]): number {
  const all = clusters.flat();
  const [mean, count] = [meanOf(all), clusters.length];
  const squares = (values: readonly number[], centre: number) => sumOf(values.map((value) => (value - centre) ** 2));
  const inside = sumOf(clusters.map((values) => squares(values, meanOf(values))));
  const [within, between] = [inside / (all.length - count), (squares(all, mean) - inside) / (count - 1)];
  const correlation = (between - within) / (between + (all.length / count - 1) * within);
  return Number.isFinite(correlation) ? Math.max(0, correlation) : 0;
}
