/**
 * The results of `hearsay tune`: the benefit and cost of each changed setting, as far as the runs support a conclusion.
 */

import { formatReading } from '../../../domain/facts/metrics/format-metric.ts';
import { COMPARED_METRICS, type ComparedRow, DEFAULT_CHANGE, type MetricChange } from '../../../domain/slo/compare.ts';
import { sampleOf } from '../../../domain/slo/run-values.ts';
import { countedRuns, type SummarizedRun } from '../../../domain/slo/summary.ts';
import { PLAIN_TERMINAL, wrapped } from '../../../harness/app/text/terminal-text.ts';
import { metricRows } from '../../../harness/gates/multi-run/compare-metrics.ts';
import { amountText, medianText, runsNeededText } from '../../../harness/gates/multi-run/comparison-text.ts';
import type { TableRow } from '../../../reports/table.ts';
import { joinSections, table } from '../../../reports/terminal/layout.ts';
import { plural } from '../../../util/format.ts';
import { maskSetting } from '../../../util/mask.ts';
import { CONDITIONS, type Condition, type ConfigurationRuns } from './rounds.ts';
import type { Candidate } from './settings.ts';

const BENEFIT_METRICS = [
  'failed_share',
  'write_outage_ms',
  'read_outage_ms',
  'detection_ms.max',
  'unnoticed_death_ms',
  'merge_ms.max',
  'write_all_ms.p50',
  'broadcast_all_ms.p50',
];
const TRAFFIC = 'bytes_per_member_second';
const FALSE_POSITIVES = 'false_deaths_per_member_hour';
const COST_METRICS = [FALSE_POSITIVES, TRAFFIC];
/** The metrics measured in runs with the requested faults, and in runs with only packet loss. */
const METRICS_BY_CONDITION: Readonly<Record<Condition, readonly string[]>> = {
  faults: BENEFIT_METRICS,
  loss: COST_METRICS,
};

/** With fewer runs than this, either with the requested faults or with loss only, the result is undecided. */
const MIN_RUNS = 3;

interface TuneRange {
  readonly least: number;
  readonly most: number;
}

interface TuneRow extends ComparedRow {
  readonly spread: { readonly before: TuneRange; readonly after: TuneRange };
}

/** An event that occurred in `count` of `runs` runs. */
interface RunFrequency {
  readonly count: number;
  readonly runs: number;
}

interface FrequencyChange {
  readonly before: RunFrequency;
  readonly after: RunFrequency;
}

/**
 * `gains`: a client or membership metric improved. `saves`: less traffic, and nothing regressed. `trades`: some metrics
 * improved and others regressed. `unclear`: undecided.
 */
type TuneFinding = 'gains' | 'saves' | 'trades' | 'worse' | 'same' | 'unclear';

export interface TuneResult {
  readonly candidate: Candidate;
  readonly finding: TuneFinding;
  /** The conditions (requested faults, or loss only) with too few usable runs for a conclusion. */
  readonly tooFew: readonly Condition[];
  readonly rows: readonly TuneRow[];
  /** Loss-only runs that had a false positive. */
  readonly alarms: FrequencyChange;
  /** Runs that violated a property, with the requested faults or with loss only. */
  readonly broken: FrequencyChange;
  /**
   * Metrics whose event, such as a merge, completed in most baseline runs, but not in most changed runs in which it was
   * due.
   */
  readonly missing: readonly string[];
}

/**
 * Compares each candidate with the current settings. `measured` has the current settings' runs first, then each
 * candidate's.
 */
export function tuneResultsOf(candidates: readonly Candidate[], measured: readonly ConfigurationRuns[]): TuneResult[] {
  const [current, ...changed] = measured.map(({ faults, loss, falsePositiveRuns }) => {
    return { faults: countedRuns(faults), loss: countedRuns(loss), falsePositiveRuns };
  });
  return candidates.flatMap((candidate, index): TuneResult[] => {
    const candidateRuns = changed[index];
    if (current === undefined || candidateRuns === undefined) return [];
    const rows = CONDITIONS.flatMap((condition) =>
      rowsOf(current[condition], candidateRuns[condition], condition, candidates.length),
    );
    const falsePositives = { before: falsePositivesOf(current), after: falsePositivesOf(candidateRuns) };
    const violations = { before: violationsOf(current), after: violationsOf(candidateRuns) };
    const missing = COMPARED_METRICS.filter(
      ({ name }) =>
        BENEFIT_METRICS.includes(name) &&
        candidateRuns.faults.length >= MIN_RUNS &&
        sampleOf(candidateRuns.faults, name).notDue < candidateRuns.faults.length &&
        completesInMostRuns(current.faults, name) &&
        !completesInMostRuns(candidateRuns.faults, name),
    ).map(({ doc }) => doc);
    const isRiskier = hasIncreased(falsePositives) || hasIncreased(violations) || missing.length > 0;
    const tooFew = CONDITIONS.filter(
      (condition) => Math.min(current[condition].length, candidateRuns[condition].length) < MIN_RUNS,
    );
    const finding = tooFew.length === 0 ? findingOf(rows, isRiskier) : 'unclear';
    return [{ candidate, finding, tooFew, rows, alarms: falsePositives, broken: violations, missing }];
  });
}

function rowsOf(
  before: readonly SummarizedRun[],
  after: readonly SummarizedRun[],
  condition: Condition,
  candidates: number,
): TuneRow[] {
  // For the multiple comparison correction: each candidate is compared once per condition.
  const scope = { margin: DEFAULT_CHANGE, pairs: 0, comparisons: candidates * CONDITIONS.length };
  const metrics = COMPARED_METRICS.filter(({ name }) => METRICS_BY_CONDITION[condition].includes(name));
  return metricRows(metrics, { before, after, pairs: 0 }, scope).map((row) => ({
    ...row,
    spread: { before: rangeOf(before, row.figure.name), after: rangeOf(after, row.figure.name) },
  }));
}

function completesInMostRuns(runs: readonly SummarizedRun[], name: string): boolean {
  const { values, never, notDue } = sampleOf(runs, name);
  return 2 * (values.length - never) > runs.length - notDue;
}

function rangeOf(runs: readonly SummarizedRun[], name: string): TuneRange {
  const { values } = sampleOf(runs, name);
  return { least: Math.min(...values), most: Math.max(...values) };
}

function falsePositivesOf({ falsePositiveRuns, loss }: ConfigurationRuns): RunFrequency {
  return { count: falsePositiveRuns, runs: loss.length };
}

function violationsOf({ faults, loss }: ConfigurationRuns): RunFrequency {
  const runs = [...faults, ...loss];
  return { count: runs.filter(({ verdict }) => verdict === 'invalid').length, runs: runs.length };
}

/**
 * Returns whether the rate rose. False positives and violations are rare, so any increase counts, significant or not.
 */
function hasIncreased({ before, after }: FrequencyChange): boolean {
  return after.count * before.runs > before.count * after.runs;
}

function findingOf(rows: readonly ComparedRow[], isRiskier: boolean): TuneFinding {
  const has = (change: MetricChange, names: readonly string[] = [...BENEFIT_METRICS, ...COST_METRICS]): boolean =>
    rows.some((row) => row.change === change && names.includes(row.figure.name));
  const isRegression = isRiskier || has('worse', [...BENEFIT_METRICS, FALSE_POSITIVES]);
  const isSafe = !has('unclear', [...BENEFIT_METRICS, FALSE_POSITIVES]);
  if (has('better') && isRegression) return 'trades';
  if (has('better', [...BENEFIT_METRICS, FALSE_POSITIVES])) return 'gains';
  // Do not recommend a setting that saves traffic if it may delay failure detection.
  if (has('better')) return isSafe ? 'saves' : 'unclear';
  if (isRegression || has('worse')) return 'worse';
  return rows.length === 0 || has('unclear') ? 'unclear' : 'same';
}

/** Ordered from most to least beneficial. */
const FINDING_LABELS: Readonly<Record<TuneFinding, string>> = {
  gains: 'improvement',
  saves: 'less bandwidth',
  trades: 'trade-off',
  worse: 'regression',
  unclear: 'undecided',
  same: 'no significant change',
};

/**
 * Estimates the runs per setting needed for a conclusion about each undecided change. Undefined if there is no
 * estimate.
 */
export function runsToDecide(results: readonly TuneResult[]): number | undefined {
  const needed = results
    .filter(({ finding }) => finding === 'unclear')
    .map(({ rows }) => Math.min(...rows.map((row) => row.runsNeeded ?? Number.POSITIVE_INFINITY)))
    .filter(Number.isFinite);
  return needed.length === 0 ? undefined : Math.max(...needed);
}

const FINDINGS = Object.keys(FINDING_LABELS) as TuneFinding[];

/** Formats each change with its metrics, then a line per kind of finding. Ends with a newline. */
export function formatTuneResults(results: readonly TuneResult[]): string {
  const withFinding = (finding: TuneFinding): TuneResult[] => results.filter((result) => result.finding === finding);
  const detailed = FINDINGS.filter((finding) => finding !== 'same').flatMap(withFinding);
  const mayImprove = results.some(({ finding }) => !['worse', 'same'].includes(finding));
  const overview = FINDINGS.flatMap((finding) => {
    const titles = withFinding(finding).map(({ candidate }) => candidate.title);
    return titles.length === 0 ? [] : wrapped(`${FINDING_LABELS[finding]}: `, titles.join(', '));
  });
  const noImprovement = mayImprove ? [] : ['no tested value improves on the current settings'];
  return joinSections([...detailed.map(resultLines), [...overview, ...noImprovement]]);
}

const CONDITION_NAMES: Readonly<Record<Condition, string>> = { faults: 'the faults', loss: '5% loss' };
const CHANGE_MARKS = { better: 'valid', worse: 'invalid', unclear: 'unknown', same: 'unchecked' } as const;

/** Formats one change: a table of the metrics that varied, its risks, and the flag that applies it. */
function resultLines(result: TuneResult): string[] {
  const { candidate, finding, tooFew, alarms: falsePositives, broken: violations, missing } = result;
  const { title, now, override, source } = candidate;
  const rows = result.rows.filter(
    ({ spread: { before, after } }) => before.least !== after.most || before.most !== after.least,
  );
  const notes = [
    ...tooFew.map((condition) => `fewer than ${MIN_RUNS} usable runs with ${CONDITION_NAMES[condition]}`),
    falsePositiveText(falsePositives),
    ...(hasIncreased(violations) ? [`violations in ${frequencyText(violations)}`] : []),
    ...(missing.length > 0 ? [`never completed in most runs: ${missing.join(', ')}`] : []),
    `--set ${override.protocol}.${override.key}=${maskSetting(override.key, override.text)} (${source})`,
  ];
  const heads = ['current', '[min, max]', 'new', '[min, max]', 'change'];
  return [
    ...wrapped('', `${title} instead of ${now}: ${FINDING_LABELS[finding]}`),
    ...(rows.length === 0 ? [] : table('  median', heads, rows.map(tableRow), PLAIN_TERMINAL)),
    ...notes.flatMap((note) => wrapped('  ', note, 4)),
  ];
}

/** Formats as `[1.45, 1.82 s]`. A unit that both ends share is given once, so that the table fits. */
function rangeText(min: string, max: string): string {
  const unit = / [a-zA-Z/]+$/.exec(max)?.[0];
  return `[${unit !== undefined && min.endsWith(unit) ? min.slice(0, -unit.length) : min}, ${max}]`;
}

function tableRow(row: TuneRow): TableRow {
  const { figure: metric, change, sides } = row;
  const sideCells = (side: 0 | 1): string[] => {
    const [min = '', max = ''] = [sides[side].min, sides[side].max].map((range) => formatReading(metric.name, range));
    return [medianText(row, side), min === max ? '' : rangeText(min, max)];
  };
  const isSignificant = change === 'better' || change === 'worse';
  const amount = isSignificant ? amountText(row, row.after - row.before) : '~';
  const details = change === 'unclear' ? [`undecided: needs ${runsNeededText(row.runsNeeded)}`] : [];
  return {
    status: CHANGE_MARKS[change],
    title: metric.doc,
    cells: [...sideCells(0), ...sideCells(1), amount],
    details,
  };
}

/** Formats as `3 of 10 runs instead of 1`. */
function frequencyText({ before, after }: FrequencyChange): string {
  const other = before.runs === after.runs ? '' : ` of ${before.runs}`;
  return `${after.count} of ${plural(after.runs, 'run')} instead of ${before.count}${other}`;
}

function falsePositiveText(falsePositives: FrequencyChange): string {
  const { before, after } = falsePositives;
  if (after.runs === 0) return 'false positives not measured';
  if (before.count + after.count === 0) return `no false positives in ${plural(after.runs, 'run')} with 5% loss`;
  return `with 5% loss, false positives in ${frequencyText(falsePositives)}`;
}
