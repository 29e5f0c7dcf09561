/** Compares how many recoveries took several times as long as is usual for their shape. */
import { median, sumOf } from '../../util/statistics.ts';
import { type ComparedRow, estimateOf, possibleHarmOf } from '../compare.ts';
import { permutationP } from '../permutation.ts';
import { sampleOf } from '../run-values.ts';
import { type MetricSamples, ofSide, type Sample } from './samples.ts';

/** Slow recoveries that take twice as long cross one of these multiples of the median. */
const FACTORS = [128, 64, 32, 16, 8, 4, 2];
/** One retransmission, or a short wait for a CPU, multiplies a time below this. */
const MIN_MEDIAN_MS = 250;
/** The new build asks for more runs with this many times the slow recoveries, and so many more. */
const RISE = { factor: 3, count: 4 };
/** A tail keeps a gate from passing at this multiple of its significance level. */
const DOUBT_FACTOR = 5;

/** Returns a row if the new build's tail looks worse. `level` is the significance level. */
export function compareTails({ figure, shapes }: MetricSamples, pairs: number, level: number): ComparedRow[] {
  // The median is that of both builds, so that neither is favoured.
  const multiples = shapes.flatMap((samples) => {
    const usual = Math.max(MIN_MEDIAN_MS, median(samples.map(({ value }) => value)));
    return samples.map((sample) => ({ ...sample, value: sample.value / usual }));
  });
  const countsOf = (samples: readonly Sample[]): number[] =>
    Array.from({ length: pairs }, (_, pair) => samples.filter((sample) => sample.pair === pair).length);
  const [worst] = FACTORS.flatMap((factor) => {
    const slow = multiples.filter(({ value }) => value > factor);
    const [before, after] = [countsOf(ofSide(slow, 0)), countsOf(ofSide(slow, 1))];
    const hasRisen = sumOf(after) >= RISE.factor * sumOf(before) + RISE.count;
    return hasRisen ? { factor, before, after, p: permutationP(before, after) } : [];
  }).sort((a, b) => a.p - b.p);
  if (worst === undefined) return [];
  const sideOf = (counts: readonly number[], side: 0 | 1) => {
    const total = [sumOf(counts), ofSide(multiples, side).length] as const;
    return {
      total,
      rate: total[0] / total[1],
      sample: sampleOf(
        counts.map((count) => ({ figures: { count } })),
        'count',
      ),
    };
  };
  const [a, b] = [sideOf(worst.before, 0), sideOf(worst.after, 1)];
  const slow = { name: 'tail', doc: `${figure.doc} over ${worst.factor} times the median`, least: 0 };
  const row = {
    ...estimateOf(slow, a.sample, b.sample, Math.min(1, 2 * worst.p), undefined),
    before: a.rate,
    after: b.rate,
    totals: [a.total, b.total] as const,
  };
  if (worst.p <= level) return [{ ...row, change: 'worse' }];
  const isFarWorse = worst.p <= DOUBT_FACTOR * level || undefined;
  return [{ ...row, change: 'unclear', possibleHarm: possibleHarmOf(row, 0), isSuspected: true, isFarWorse }];
}
