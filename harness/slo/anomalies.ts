/**
 * Regressions that no time or rate shows: a new violation, more failures of any kind, and a property that is checked
 * less often.
 */
import { definitionOf, PROPERTY_NAMES, type PropertyName, uncheckedName } from '../model/properties/catalogue.ts';
import { type CountTest, hasAmounts, isDataRow, testCounts } from './amounts.ts';
import { ALPHA, type ComparedRow, estimateOf, FAR_MARGINS, possibleHarmOf } from './compare.ts';
import type { SelectedRuns } from './compared-runs.ts';
import type { Look } from './looks.ts';
import { holm, mannWhitneyP } from './rank-tests.ts';
import { fisherP } from './rare-events.ts';
import { sampleOf } from './run-values.ts';
import type { SummarizedRun } from './summary.ts';

type Runs = readonly SummarizedRun[];

/** Something that a run has or has not. `occursIn` is undefined for a run that cannot show it. */
interface Finding {
  readonly name: 'violation' | 'anomaly' | 'unchecked' | 'logs' | 'leaders' | 'outliers';
  readonly doc: string;
  readonly property?: PropertyName | undefined;
  occursIn(run: SummarizedRun): boolean | undefined;
}

/**
 * On zeros and ones, the Mann-Whitney test is Fisher's exact test. For pairs that share their seed or their noise, it
 * is conservative.
 */
function testFrequency({ name, doc, property, occursIn }: Finding, before: Runs, after: Runs, p?: number): CountTest {
  const sampleIn = (runs: Runs) =>
    sampleOf(
      runs.flatMap((run) => occursIn(run) ?? []).map((occurs) => ({ figures: { [name]: Number(occurs) } })),
      name,
    );
  const [a, b] = [sampleIn(before), sampleIn(after)];
  const [from = 0, to = 0] = [a, b].map(({ values }) => values.filter(Boolean).length / values.length);
  const higherP = p ?? mannWhitneyP(a.values, b.values);
  const figure = { name, doc, least: 0, isFrequency: true, ...(property && { property }) } as const;
  const row = { ...estimateOf(figure, a, b, Math.min(1, 2 * higherP), undefined), before: from, after: to };
  return { row, higherP, lowerP: 1, varies: new Set([...a.values, ...b.values]).size > 1 };
}

/** Returns the row of a regression that the runs with these indexes show. */
export function frequencyRow(
  finding: Pick<Finding, 'name' | 'doc'>,
  runs: { readonly before?: readonly number[]; readonly after: readonly number[] },
  { before, after }: SelectedRuns,
): ComparedRow {
  const p = fisherP(runs.before?.length ?? 0, runs.after.length, { before, after });
  const found = new Set([...(runs.before ?? []).map((run) => before[run]), ...runs.after.map((run) => after[run])]);
  return { ...testFrequency({ ...finding, occursIn: (run) => found.has(run) }, before, after, p).row, change: 'worse' };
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

const PROPERTY_OF_ANOMALY = new Map(PROPERTY_NAMES.map((name) => [definitionOf(name).violated, name]));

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
  const isCounted = ({ property }: Finding) =>
    property !== undefined && runs.some(({ excusedBy = {} }) => property in excusedBy);
  return areExcusedCounted ? all.filter((anomaly) => !isCounted(anomaly)) : all;
}

function excusedViolations(selected: SelectedRuns): CountTest[] {
  return [...new Set(selected.after.flatMap(({ excusedBy = {} }) => Object.keys(excusedBy).map(uncheckedName)))].map(
    (property) =>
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
      {
        name: 'expected',
        doc: `expected failures of ${label}`,
        least: 0,
        property: uncheckedName(label.replace(/^.*\/| .*/g, '')),
      },
      ({ expected, verdict }) =>
        expected?.[label] === undefined && verdict !== 'valid' ? undefined : [expected?.[label] ?? 0],
      selected,
    ),
  );
}

/** A build that suspects no healthy member has lost nothing. */
const hadNothingToRefute = (key: string, { open, figures }: SummarizedRun): boolean =>
  /(^|\/)refutation$/.test(key) && open?.name !== 'refutation' && !figures.false_suspicions_per_member_hour;

function lostChecks(before: Runs, hasSameProtocols: boolean): Finding[] {
  const keysOf = ({ checked = [] }: SummarizedRun): readonly string[] =>
    hasSameProtocols ? checked : checked.map((key) => key.slice(key.lastIndexOf('/') + 1));
  return [...new Set(before.flatMap(keysOf))].map((key) => ({
    name: 'unchecked',
    doc: `${key} not checked`,
    occursIn: (run) => run.checked && !keysOf(run).includes(key) && !hadNothingToRefute(key, run),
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
/** An early look passes no failure that only the new build had, however rare. */
const EARLY_SUSPECTED_P = { new: 1, known: 0.25 };

/** An expected failure whose count has doubled is treated like a new one. */
const SPREAD_FACTOR = 2;

/**
 * Small totals differ several times over by chance. A rise must exceed this many standard deviations of independent
 * failures to ask for more runs, and to keep a comparison from passing: 0 to 10, or 10 to 29.
 */
const TOTAL_DEVIATIONS = { suspected: 2, far: 3 };

function deviationsOfRise({ before, after, totals }: CountTest['row']): number {
  const [[a], [b]] = totals ?? [[0], [0]];
  return (after - before) / Math.sqrt(before ** 2 / Math.max(1, a) + after ** 2 / Math.max(1, b));
}

/** Decides the tests, which together have the level `alpha`. A rise of a count must also exceed the relative margin. */
export function decideCounts(tests: readonly CountTest[], alpha: number, margin: number, look?: Look): ComparedRow[] {
  const varying = tests.filter(({ varies }) => varies).length;
  const isHigher = holm(tests, ({ higherP }) => higherP, varying, alpha);
  const isLower = holm(tests, ({ lowerP }) => lowerP, varying, alpha);
  return tests.map(({ row, higherP, varies }, index): ComparedRow => {
    const { figure, before, after, totals, sides } = row;
    const rise = after - before;
    const least = totals === undefined ? 0 : Math.max(figure.least, margin * before);
    if (-rise > least && isLower[index]) return { ...row, change: 'better' };
    // The minimum allows for the host's timing, which pairs share. It excuses no failure that the old build hardly had.
    const isMultiplied = look !== undefined && rise > Math.max(FAR_MARGINS, margin) * before;
    if ((rise > least || isMultiplied) && isHigher[index]) return { ...row, change: 'worse' };
    const possibleHarm = varies && (totals !== undefined || rise > 0) ? possibleHarmOf(row, least) : undefined;
    // A bug that acts in few runs multiplies the total long before it is significant.
    const hasJumped = (isMultiplied && isDataRow(row) && deviationsOfRise(row) > TOTAL_DEVIATIONS.far) || undefined;
    if (rise <= least && !hasJumped)
      return { ...row, change: possibleHarm || -rise > least ? 'unclear' : 'same', possibleHarm };
    if (rise <= least) return { ...row, change: 'unclear', possibleHarm, isSuspected: true };
    // Ranks and trimmed means overlook a few runs that lose everything, so the total of lost data needs no significance.
    const deviations = isDataRow(row) && rise > FAR_MARGINS * least ? deviationsOfRise(row) : 0;
    const isNew = figure.name === 'unchecked' ? after === 1 : before === 0;
    const suspectedP =
      look?.isEarly && (isNew || !look.isRepeated)
        ? EARLY_SUSPECTED_P[isNew ? 'new' : 'known']
        : isNew
          ? NEW_SUSPECTED_P[isDataRow(row) ? 'data' : 'other']
          : ALPHA;
    const hasSpread = figure.name === 'expected' && look?.primary !== undefined && after >= SPREAD_FACTOR * before;
    const isSuspected =
      (hasSpread && (look.previous === undefined || higherP <= NEW_SUSPECTED_P.data)) ||
      higherP <= suspectedP ||
      deviations > TOTAL_DEVIATIONS.suspected ||
      hasJumped;
    const isFarWorse =
      ((isNew || hasSpread) && higherP <= NEW_UNDECIDED_P) || deviations > TOTAL_DEVIATIONS.far || undefined;
    return {
      ...row,
      change: 'unclear',
      possibleHarm,
      isSuspected,
      isFarWorse,
      runsNeeded: isSuspected && 3 * sides[1].n,
    };
  });
}
