import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import { type Estimate, estimateOf } from './estimates.ts';
import { Ranking } from './ranking.ts';
import { detecting } from './runs.testkit.ts';

const system = (seconds: readonly (number | null)[]) =>
  estimateOf(
    'all',
    seconds.map((each) => detecting(each)),
  ) as Estimate;
const from = (first: number, step = 0.1): Estimate =>
  system(Array.from({ length: 10 }, (_, run) => first + step * run));

function ranksOf(...all: Estimate[]): (string | undefined)[] {
  const ranking = new Ranking(all);
  return all.map((estimate) => ranking.rankOf(estimate));
}

it('lets systems share the ranks that no test tells apart', () => {
  expect(ranksOf(from(20), from(5), from(5.3), system(Array(10).fill(null)))).toEqual(['3', '1-2', '1-2', '4']);
});

it('leaves out a system with few runs', () => {
  expect(ranksOf(from(20), system([1, 1]), from(5))).toEqual(['2', undefined, '1']);
});

it('does not rank on a difference that is significant but small, or on three runs', () => {
  expect(ranksOf(from(5, 0.001), from(5.2, 0.001))).toEqual([undefined, undefined]);
  expect(ranksOf(system([1, 1, 1]), system([20, 20, 20]))).toEqual([undefined, undefined]);
});

it('separates any of six equal systems in at most 5% of benchmarks', () => {
  const random = split('ranking', 'equal');
  const equal = (): Estimate => system(Array.from({ length: 10 }, () => 30 * random.next()));
  const trials = Array.from({ length: 200 }, () => ranksOf(...Array.from({ length: 6 }, equal)));
  expect(trials.filter(([rank]) => rank !== undefined).length).toBeLessThanOrEqual(10);
});
