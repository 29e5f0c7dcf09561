/** Regressions that no metric shows: a new violation, and an anomaly, an expected failure or an unchecked property that became more frequent. */
import { ALPHA, type ComparedRow, estimateOf } from './compare.ts';
import type { SelectedRuns } from './compared-runs.ts';
import { holm, mannWhitneyP } from './rank-tests.ts';
import { sampleOf } from './run-values.ts';
import type { SummarizedRun } from './summary.ts';

type Runs = readonly SummarizedRun[];

/** Something that a run has or has not. `occursIn` is undefined for a run that cannot show it. */
interface Finding {
  readonly name: 'violation' | 'anomaly' | 'unchecked';
  readonly doc: string;
  occursIn(run: SummarizedRun): boolean | undefined;
}

/** On zeros and ones, the Mann-Whitney test is Fisher's exact test. For pairs that share their seed or their noise, it is conservative. */
function testFrequency({ name, doc, occursIn }: Finding, before: Runs, after: Runs) {
  const sampleIn = (runs: Runs) =>
    sampleOf(
      runs.flatMap((run) => occursIn(run) ?? []).map((occurs) => ({ figures: { [name]: Number(occurs) } })),
      name,
    );
  const [a, b] = [sampleIn(before), sampleIn(after)];
  const [from = 0, to = 0] = [a, b].map(({ values }) => values.filter(Boolean).length / values.length);
  const p = mannWhitneyP(a.values, b.values);
  const estimate = estimateOf({ name, doc, least: 0, isFrequency: true }, a, b, Math.min(1, 2 * p), undefined);
  return { p, varies: new Set([...a.values, ...b.values]).size > 1, row: { ...estimate, before: from, after: to } };
}

/** One violation proves a defect, so it needs no test if no run of the baseline violated that property. */
export function newViolations(before: Runs, after: Runs): ComparedRow[] {
  const properties = new Set(after.flatMap(({ broken = [] }) => broken.map(({ name }) => name)));
  return [...properties].flatMap((property) => {
    // Older files do not list what an invalid run violated.
    const occursIn = ({ broken, verdict }: SummarizedRun): boolean =>
      broken?.some(({ name }) => name === property) ?? verdict === 'invalid';
    const { row } = testFrequency({ name: 'violation', doc: `${property} violated`, occursIn }, before, after);
    return row.before === 0 ? [{ ...row, change: 'worse' as const }] : [];
  });
}

function anomaliesIn(runs: Runs): Finding[] {
  return [...new Set(runs.flatMap(({ harm = [] }) => harm))].map((doc) => ({
    name: 'anomaly',
    doc,
    occursIn: ({ harm = [] }) => harm.includes(doc),
  }));
}

/** Checkers also excuse single violations within a valid property, which are not listed as anomalies. */
const EXCUSED: Finding = {
  name: 'anomaly',
  doc: 'violations were excused',
  occursIn: ({ excused = 0 }) => excused > 0,
};

/** An expected failure may occur in more runs, or more often in each. The second finding makes this Mood's median test. */
function expectedFailuresIn(runs: Runs): Finding[] {
  return [...new Set(runs.flatMap(({ expected = {} }) => Object.keys(expected)))].flatMap((label) => {
    const countIn = ({ expected, verdict }: SummarizedRun): number | undefined =>
      expected?.[label] ?? (verdict === 'valid' ? 0 : undefined);
    const counts = runs.flatMap((run) => countIn(run) ?? []).sort((a, b) => a - b);
    const median = counts[(counts.length - 1) >> 1] ?? 0;
    // No count exceeds a median that is also the maximum.
    const split = median === counts.at(-1) ? median - 1 : median;
    return [...new Set([0, split])].map((limit) => ({
      name: 'violation' as const,
      doc: `${label} violated${limit === 0 ? '' : ` at least ${limit + 1} times`}`,
      occursIn(run: SummarizedRun) {
        const count = countIn(run);
        return count === undefined ? undefined : count > limit;
      },
    }));
  });
}

function lostChecks(before: Runs, hasSameProtocols: boolean): Finding[] {
  const keysOf = ({ checked = [] }: SummarizedRun): readonly string[] =>
    hasSameProtocols ? checked : checked.map((key) => key.slice(key.lastIndexOf('/') + 1));
  return [...new Set(before.flatMap(keysOf))].map((key) => ({
    name: 'unchecked',
    doc: `${key} not checked`,
    occursIn: (run) => run.checked && !keysOf(run).includes(key),
  }));
}

/** For what only one side ever shows, these p-values ask for more runs (3 of 10), and keep a comparison from passing (5 of 10). */
const NEW_SUSPECTED_P = 0.125;
const NEW_UNDECIDED_P = 0.02;

/** Returns a row for each anomaly or unchecked property that became more frequent, or may have. Together they have the level `alpha`. */
export function anomalyRows({ before, after }: SelectedRuns, alpha: number, hasSameProtocols: boolean): ComparedRow[] {
  const anomalies = anomaliesIn(after);
  const isListed = anomalies.some(({ occursIn }) =>
    [...before, ...after].every((run) => occursIn(run) === EXCUSED.occursIn(run)),
  );
  const tests = [
    ...anomalies,
    ...(isListed ? [] : [EXCUSED]),
    ...lostChecks(before, hasSameProtocols),
    ...expectedFailuresIn([...before, ...after]),
  ]
    .map((finding) => testFrequency(finding, before, after))
    .filter(({ varies }) => varies);
  const isSignificant = holm(tests, ({ p }) => p, tests.length, alpha);
  return tests.flatMap(({ row, p }, index): ComparedRow[] => {
    if (isSignificant[index]) return [{ ...row, change: 'worse' }];
    const isNew = row.figure.name === 'unchecked' ? row.after === 1 : row.before === 0;
    if (p > (isNew ? NEW_SUSPECTED_P : ALPHA)) return [];
    const isFarWorse = (isNew && p <= NEW_UNDECIDED_P) || undefined;
    return [{ ...row, change: 'unclear', isSuspected: true, isFarWorse, runsNeeded: 3 * after.length }];
  });
}
