/**
 * Compares counts of failures: the amounts that checkers count, and the violations that were excused or expected. Most
 * runs have none, so medians say nothing; runs are ranked by their count, and a side's value is its total.
 */
import { AMOUNT_SPECS } from '../facts/metrics/declarations/amounts.ts';
import { type ComparedMetric, type ComparedRow, estimateOf, gapIn, type SkippedMetric, type Total } from './compare.ts';
import type { SelectedRuns } from './compared-runs.ts';
import { PAIRED } from './designs.ts';
import { type Interval, mannWhitneyP } from './rank-tests.ts';
import { sampleOf } from './run-values.ts';
import { studentT } from './student-t.ts';
import type { SummarizedRun } from './summary.ts';
import { twoPointP } from './trimmed-t.ts';

type Runs = readonly SummarizedRun[];

export interface CountTest {
  readonly row: Omit<ComparedRow, 'change'>;
  /** One-sided p-values. */
  readonly higherP: number;
  readonly lowerP: number;
  readonly varies: boolean;
}

export const hasAmounts = (runs: Runs): boolean => runs.every(({ amounts }) => amounts !== undefined);

export const isDataRow = ({ figure }: { readonly figure: ComparedMetric }): boolean =>
  AMOUNT_SPECS.get(figure.name)?.isData === true;

const rateOf = ([count, of = 1]: Total): number => count / of;

/**
 * Returns the half-width of the 95% t-interval of a difference of rates. Failures come in bursts, so the runs are the
 * independent units (a ratio estimator). Each sample has the runs' contributions to the error.
 */
function halfWidthOf(samples: readonly (readonly number[])[]): number | undefined {
  const degrees = Math.min(...samples.map(({ length }) => length)) - 1;
  const errors = samples.map((each) => Math.hypot(...each) * Math.sqrt(each.length / (each.length - 1)));
  return degrees < 1 ? undefined : studentT(degrees) * Math.hypot(...errors);
}

/** Whether the correlation of these residuals is more than two standard errors below 0. */
const isNegativelyCorrelated = (a: readonly number[], b: readonly number[]): boolean =>
  a.reduce((sum, each, pair) => sum + each * (b[pair] ?? 0), 0) <
  (-2 * Math.hypot(...a) * Math.hypot(...b)) / Math.sqrt(a.length);

function signTestP(low: readonly number[], high: readonly number[]): number {
  const rises = high.map((value, pair) => value - (low[pair] ?? 0)).filter(Boolean);
  return twoPointP(rises.filter((rise) => rise > 0).length, rises.length, 0.5);
}

/** `totalIn` is undefined for a run that cannot show the failure. */
export function testCounts(
  figure: ComparedMetric,
  totalIn: (run: SummarizedRun) => Total | undefined,
  { before, after, look }: SelectedRuns,
): CountTest {
  const sideOf = (runs: Runs) => {
    const totals = runs.map(totalIn).filter((total) => total !== undefined);
    const sum = (part: (total: Total) => number): number => totals.reduce((all, total) => all + part(total), 0);
    const [count, of] = [sum(([count]) => count), sum(([, of = 1]) => of)];
    const sample = sampleOf(
      totals.map((total) => ({ figures: { rate: rateOf(total) } })),
      'rate',
    );
    const rate = count / Math.max(1, of);
    const residuals = totals.map(([own, items = 1]) => (own * of - count * items) / Math.max(1, of) ** 2);
    return { sample, rate, residuals, total: [count, totals[0]?.[1] && of] as const };
  };
  const [a, b] = [sideOf(before), sideOf(after)];
  const [from, to] = [a.sample.values, b.sample.values];
  // Ranks find failures that only some runs have, and pairs find a rise in those that vary with the seed. Each gets
  // half of the level.
  const isPaired = look !== undefined && from.length === before.length && to.length === after.length;
  const paired = isPaired && from.some(Boolean) ? PAIRED.test(from, to, a.rate) : undefined;
  // Both overstate the evidence if a failure of one run spares its partner, as when they compete. The sign test does not.
  const areOpposed = isPaired && isNegativelyCorrelated(a.residuals, b.residuals);
  const combined = (low: readonly number[], high: readonly number[], pairP: number | undefined): number => {
    const rankP = mannWhitneyP(low, high);
    const p = Math.min(1, pairP === undefined ? rankP : 2 * Math.min(rankP, pairP));
    return areOpposed ? Math.max(p, signTestP(low, high)) : p;
  };
  const varies = new Set([...from, ...to]).size > 1;
  const higherP = varies ? combined(from, to, paired?.higherP) : 1;
  const lowerP = varies ? combined(to, from, paired?.lowerP) : 1;
  const estimate = estimateOf(figure, a.sample, b.sample, Math.min(1, 2 * higherP, 2 * lowerP), undefined);
  const halfWidth = halfWidthOf(
    isPaired ? [b.residuals.map((each, pair) => each - (a.residuals[pair] ?? 0))] : [a.residuals, b.residuals],
  );
  const [rise, highest] = [b.rate - a.rate, b.total[1] === undefined ? Infinity : Math.max(1, b.rate)];
  const interval: Interval | undefined =
    halfWidth === undefined
      ? undefined
      : [Math.max(-a.rate, rise - halfWidth), Math.min(highest - a.rate, rise + halfWidth)];
  return {
    row: { ...estimate, interval, before: a.rate, after: b.rate, totals: [a.total, b.total] },
    higherP,
    lowerP,
    varies,
  };
}

/**
 * `whySkipped` gives the reason why an amount is not comparable, if so. That alone does not keep a comparison from
 * passing.
 */
export function testAmounts(selected: SelectedRuns, whySkipped: (name: string) => string | undefined) {
  const [tests, skipped]: [CountTest[], SkippedMetric[]] = [[], []];
  for (const [name, { title, property, least = 0 }] of AMOUNT_SPECS) {
    const figure = { name, doc: title, least, property };
    const [a, b] = [sampleOf(selected.before, name), sampleOf(selected.after, name)];
    if (a.values.length + b.values.length === 0) continue;
    const reason = whySkipped(name);
    const gap = reason === undefined ? gapIn(a, b) : { reason, isDue: false };
    if (gap === undefined) tests.push(testCounts(figure, ({ amounts }) => amounts?.[name], selected));
    // What the old build could not show, it did not do better.
    else skipped.push({ figure, ...gap, isDue: gap.isDue && a.values.length >= a.unmeasured });
  }
  return { tests, skipped };
}
