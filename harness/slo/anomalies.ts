/** An anomaly that became significantly more frequent is a regression, even if it violates no claim. */
import { type ComparedRow, estimateOf } from './compare.ts';
import { mannWhitneyP } from './rank-tests.ts';
import { sampleOf } from './run-values.ts';
import type { SummarizedRun } from './summary.ts';

const NAME = 'anomaly';

type Runs = readonly Pick<SummarizedRun, 'harm'>[];

/** Returns a row for each such anomaly: 1 in a run that has it, else 0. They share `alpha` with `otherTests` (Bonferroni correction). */
export function anomalyRegressions(before: Runs, after: Runs, alpha: number, otherTests: number): ComparedRow[] {
  const anomalies = before.length === 0 ? [] : [...new Set(after.flatMap(({ harm = [] }) => harm))];
  return anomalies.flatMap((anomaly) => {
    const sampleIn = (runs: Runs) =>
      sampleOf(
        runs.map(({ harm = [] }) => ({ figures: { [NAME]: Number(harm.includes(anomaly)) } })),
        NAME,
      );
    const [a, b] = [sampleIn(before), sampleIn(after)];
    const p = mannWhitneyP(a.values, b.values);
    const row = estimateOf({ name: NAME, doc: anomaly, least: 0 }, a, b, 2 * p);
    return p <= alpha / (anomalies.length + otherTests) && row.after > row.before
      ? [{ ...row, change: 'worse' as const }]
      : [];
  });
}
