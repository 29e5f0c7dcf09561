/**
 * Regressions that no time or rate shows: a new violation, more failures of any kind, and a property that is checked
 * less often.
 */
import { VIOLATION_TEXTS } from '../model/results/verdict-display.ts';
import { type CountTest, hasAmounts, isDataRow, testCounts } from './amounts.ts';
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
  readonly property?: string | undefined;
  occursIn(run: SummarizedRun): boolean | undefined;
}

/**
 * On zeros and ones, the Mann-Whitney test is Fisher's exact test. For pairs that share their seed or their noise, it
 * is conservative.
 */
function testFrequency({ name, doc, property, occursIn }: Finding, before: Runs, after: Runs): CountTest {
  const sampleIn = (runs: Runs) =>
    sampleOf(
      runs.flatMap((run) => occursIn(run) ?? []).map((occurs) => ({ figures: { [name]: Number(occurs) } })),
      name,
    );
  const [a, b] = [sampleIn(before), sampleIn(after)];
  const [from = 0, to = 0] = [a, b].map(({ values }) => values.filter(Boolean).length / values.length);
  const higherP = mannWhitneyP(a.values, b.values);
  const figure = { name, doc, least: 0, isFrequency: true, ...(property && { property }) } as const;
  const row = { ...estimateOf(figure, a, b, Math.min(1, 2 * higherP), undefined), before: from, after: to };
  return { row, higherP, lowerP: 1, varies: new Set([...a.values, ...b.values]).size > 1 };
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

const PROPERTY_OF_ANOMALY = new Map(Object.entries(VIOLATION_TEXTS).map(([property, text]) => [text, property]));

/** The anomalies that are excused violations are left out if those are counted. */
function anomaliesIn(runs: Runs, areExcusedCounted: boolean): Finding[] {
  const all = [...new Set(runs.flatMap(({ harm = [] }) => harm))].map(
    (doc): Finding => ({
      name: 'anomaly',
      doc,
      property: PROPERTY_OF_ANOMALY.get(doc),
      occursIn: ({ harm = [] }) => harm.includes(doc),
    }),
  );
  const isCounted = ({ property = '' }: Finding) => runs.some(({ excusedBy = {} }) => property in excusedBy);
  return areExcusedCounted ? all.filter((anomaly) => !isCounted(anomaly)) : all;
}

function excusedViolations(selected: SelectedRuns): CountTest[] {
  return [...new Set(selected.after.flatMap(({ excusedBy = {} }) => Object.keys(excusedBy)))].map((property) =>
    testCounts(
      { name: 'excused', doc: `excused violations of ${property}`, least: 0, property },
      ({ excusedBy }) => [excusedBy?.[property] ?? 0],
      selected,
    ),
  );
}

/**
 * For files that count no violations by property. Checkers also excuse some within a valid property, which are no
 * anomalies.
 */
export const EXCUSED: Finding = {
  name: 'anomaly',
  doc: 'violations were excused',
  occursIn: ({ excused = 0 }) => excused > 0,
};

function expectedFailures(selected: SelectedRuns): CountTest[] {
  return [...new Set(selected.after.flatMap(({ expected = {} }) => Object.keys(expected)))].map((label) =>
    testCounts(
      { name: 'expected', doc: `expected failures of ${label}`, least: 0, property: label.replace(/^.*\/| .*/g, '') },
      ({ expected, verdict }) =>
        expected?.[label] === undefined && verdict !== 'valid' ? undefined : [expected?.[label] ?? 0],
      selected,
    ),
  );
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

/**
 * Tests the anomalies, the excused and expected violations, and the unchecked properties. Only those that differ
 * between runs are returned.
 */
export function testAnomalies(selected: SelectedRuns, hasSameProtocols: boolean): CountTest[] {
  const { before, after } = selected;
  const areCounted = hasAmounts([...before, ...after]);
  const anomalies = anomaliesIn(after, areCounted);
  const isListed = anomalies.some(({ occursIn }) =>
    [...before, ...after].every((run) => occursIn(run) === EXCUSED.occursIn(run)),
  );
  const findings = [
    ...anomalies,
    ...(areCounted || isListed ? [] : [EXCUSED]),
    ...lostChecks(before, hasSameProtocols),
  ];
  return [
    ...(areCounted ? excusedViolations(selected) : []),
    ...expectedFailures(selected),
    ...findings.map((finding) => testFrequency(finding, before, after)),
  ].filter(({ varies }) => varies);
}

/**
 * For what only one side ever shows, these p-values ask for more runs (3 of 10; 2 for data), and keep a comparison from
 * passing (6 of 10).
 */
const NEW_SUSPECTED_P = { data: 0.25, other: 0.125 };
const NEW_UNDECIDED_P = 0.02;

/** Decides the tests, which together have the level `alpha`. A rise of a count must also exceed the relative margin. */
export function decideCounts(tests: readonly CountTest[], alpha: number, margin: number): ComparedRow[] {
  const varying = tests.filter(({ varies }) => varies).length;
  const isHigher = holm(tests, ({ higherP }) => higherP, varying, alpha);
  const isLower = holm(tests, ({ lowerP }) => lowerP, varying, alpha);
  return tests.map(({ row, higherP }, index): ComparedRow => {
    const { figure, before, after, totals, sides } = row;
    const least = totals === undefined ? 0 : Math.max(figure.least, margin * before);
    if (before - after > least && isLower[index]) return { ...row, change: 'better' };
    if (after - before <= least) return { ...row, change: before - after <= least ? 'same' : 'unclear' };
    if (isHigher[index]) return { ...row, change: 'worse' };
    const isNew = figure.name === 'unchecked' ? after === 1 : before === 0;
    const isSuspected = higherP <= (isNew ? NEW_SUSPECTED_P[isDataRow(row) ? 'data' : 'other'] : ALPHA) || undefined;
    const isFarWorse = (isNew && higherP <= NEW_UNDECIDED_P) || undefined;
    return { ...row, change: 'unclear', isSuspected, isFarWorse, runsNeeded: isSuspected && 3 * sides[1].n };
  });
}
