/** The test of counts. Events come in bursts, so the clusters are ranked by their rates (Mann-Whitney). */
import { meanOf, sumOf } from '../../../util/statistics.ts';
import type { Total } from '../compare.ts';
import { type Interval, mannWhitneyP } from '../rank-tests.ts';
import { studentT, studentTail } from '../student-t.ts';
import type { Sample, Samples } from './signal.ts';

const itemsOf = (samples: readonly Sample[]): number => samples.reduce((sum, { of = 1 }) => sum + of, 0);
const countOf = (samples: readonly Sample[]): number => samples.reduce((sum, { value }) => sum + value, 0);
const rateOf = (samples: readonly Sample[]): number => countOf(samples) / Math.max(1, itemsOf(samples));

function varianceOfMean(values: readonly number[]): number {
  const mean = meanOf(values);
  return sumOf(values.map((value) => (value - mean) ** 2)) / Math.max(1, values.length - 1) / values.length;
}

function sideOf(runs: Samples['before']) {
  const [samples, rates]: [Sample[], number[]] = [[], []];
  for (const run of runs) if (run.length > 0) rates.push(rateOf(run));
  for (const run of runs) samples.push(...run);
  const total: Total = [countOf(samples), samples[0]?.of && itemsOf(samples)];
  const ofSamples = total[0] === 0 ? 0 : varianceOfMean(samples.map(({ value, of = 1 }) => value / Math.max(1, of)));
  return {
    rates,
    total,
    variance: Math.max(varianceOfMean(rates), ofSamples),
    rate: rateOf(samples),
    samples: samples.length,
  };
}

/** Both sides need a sample. The exact test is costly, so a change that is not worth it gets the p-value 1. */
export function testCount({ before, after }: Samples, isWorthTesting = (_rise: number, _base: number) => true) {
  const [a, b] = [sideOf(before), sideOf(after)];
  const [rise, error] = [b.rate - a.rate, Math.sqrt(a.variance + b.variance)];
  const degrees = Math.min(a.rates.length, b.rates.length) - 1;
  const width = degrees < 1 ? undefined : studentT(degrees) * error;
  const most = b.total[1] === undefined ? Infinity : Math.max(1, b.rate) - a.rate;
  const interval: Interval | undefined =
    width === undefined ? undefined : [Math.max(-a.rate, rise - width), Math.min(most, rise + width)];
  return {
    sides: [a, b] as const,
    rise,
    interval,
    varies: new Set([...a.rates, ...b.rates]).size > 1,
    /** One-sided, in the direction of the change. */
    p:
      rise === 0 || !isWorthTesting(rise, a.rate)
        ? 1
        : rise > 0
          ? mannWhitneyP(a.rates, b.rates)
          : mannWhitneyP(b.rates, a.rates),
    /** A few clusters give no exact test a low p-value, so a suspicion may rest on their recoveries. */
    roughP: rise <= 0 || a.samples + b.samples < 3 ? 1 : studentTail(rise / error, a.samples + b.samples - 2),
  };
}
