/**
 * Compares counts of failures: the amounts that checkers count, and the violations that were excused or expected. Most
 * runs have none, so medians say nothing; runs are ranked by their count, and a side's value is its total.
 */
import { AMOUNT_SPECS } from '../facts/metrics/declarations/amounts.ts';
import { type ComparedMetric, type ComparedRow, estimateOf, gapIn, type SkippedMetric, type Total } from './compare.ts';
import type { SelectedRuns } from './compared-runs.ts';
import { PAIRED } from './designs.ts';
import { mannWhitneyP } from './rank-tests.ts';
import { sampleOf } from './run-values.ts';
import type { SummarizedRun } from './summary.ts';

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
    return { sample, rate: count / Math.max(1, of), total: [count, totals[0]?.[1] && of] as const };
  };
  const [a, b] = [sideOf(before), sideOf(after)];
  const [from, to] = [a.sample.values, b.sample.values];
  // Ranks find failures that only some runs have, and pairs find a rise in those that vary with the seed. Each gets
  // half of the level.
  const isPaired = look !== undefined && from.length === before.length && to.length === after.length;
  const paired = isPaired && from.some(Boolean) ? PAIRED.test(from, to, a.rate) : undefined;
  const combined = (rankP: number, pairP: number | undefined) =>
    Math.min(1, pairP === undefined ? rankP : 2 * Math.min(rankP, pairP));
  const varies = new Set([...from, ...to]).size > 1;
  const higherP = varies ? combined(mannWhitneyP(from, to), paired?.higherP) : 1;
  const lowerP = varies ? combined(mannWhitneyP(to, from), paired?.lowerP) : 1;
  const estimate = estimateOf(figure, a.sample, b.sample, Math.min(1, 2 * higherP, 2 * lowerP), undefined);
  return { row: { ...estimate, before: a.rate, after: b.rate, totals: [a.total, b.total] }, higherP, lowerP, varies };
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
