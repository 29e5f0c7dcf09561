/** What every format says about a suite. */

import { relative } from 'node:path';
import { expectedPhrase } from '../../../../domain/model/results/expectation.ts';
import { configPhrase } from '../../../../domain/model/systems/omitted-keys.ts';
import type { ComparedRow } from '../../../../domain/slo/compare.ts';
import { MAX_RUNS } from '../../../../domain/slo/run-counts.ts';
import { shorten } from '../../../../reports/html.ts';
import { inOrder } from '../../../../reports/summary/findings.ts';
import { discardedPhrase } from '../../../../reports/summary/host.ts';
import type { Finding, Note, Outcome, Result } from '../../../../reports/summary/model.ts';
import { notes } from '../../../../reports/summary/notes.ts';
import { countFailures, ownExpectations } from '../../../../reports/summary/recurrence.ts';
import {
  type Detail,
  fitResult,
  inBrackets,
  MAX_COLUMNS,
  thinEvidencePhrase,
  withWarning,
  wordOf,
} from '../../../../reports/summary/result.ts';
import { sloDetail } from '../../../../reports/summary/slos.ts';
import { EXIT } from '../../../../util/exit-codes.ts';
import { plural } from '../../../../util/format.ts';
import { shellQuote } from '../../../../util/shell-quote.ts';
import { sumOf } from '../../../../util/statistics.ts';
import { formatCommand } from '../../../app/execution/artifacts.ts';
import { timeLimitText } from '../../budget/shared-budget.ts';
import { farWorseText, passText, undecidedText } from '../../multi-run/comparison-text.ts';
import { outcomeOf, type SeriesSummary } from '../../multi-run/series-summary.ts';
import type { SuiteResult, UpgradeOutcome } from '../suite.ts';
import type { UpgradeResult } from '../upgrade/result.ts';
import { byCause, clearestFirst } from './by-cause.ts';
import { gapsOf, isDue, phaseChanges, phaseFindings, reasonOf } from './upgrade-summary.ts';

export interface ScenarioRow {
  readonly name: string;
  /** That of the suite. */
  readonly directory: string;
  readonly status: 'valid' | 'allowed' | 'invalid' | 'unknown' | 'not-due';
  readonly word: Result['word'] | 'error' | 'interrupted' | 'not due';
  readonly outcome: Outcome;
  /** It has one of these two, unless it ended with an error. */
  readonly series?: SeriesSummary;
  readonly upgrade?: UpgradeResult;
  /** Its own page, relative to the suite's directory. */
  readonly report?: string | undefined;
  /** Shows its findings again: the replay of the first run that has the worst, or else the whole scenario. */
  readonly command: string;
}

export interface SuiteSummary {
  readonly result: Result;
  /** The subjects, revisions and seed. */
  readonly facts: readonly string[];
  readonly rows: readonly ScenarioRow[];
  /** The counts that stand beside each scenario's result. */
  readonly heads: readonly string[];
  cellsOf(row: ScenarioRow): string[];
}

const countOf = (items: readonly { readonly status: string }[], ...statuses: string[]): number =>
  items.filter(({ status }) => statuses.includes(status)).length;

const COLUMNS: Readonly<Record<string, (series: SeriesSummary, outcome: Outcome) => string | number | undefined>> = {
  'valid runs': ({ model }) => `${model.verdicts.valid} of ${model.runs.length}`,
  recoveries: ({ model, runs }) =>
    (model.steps && runs.summary.runs.flatMap(({ recoveries = [] }) => recoveries).length) || undefined,
  discarded: ({ model }) => model.discardedRuns || undefined,
  'SLOs met': ({ model: { slos } }) =>
    slos.length === 0 ? undefined : `${countOf(slos, 'met')} of ${slos.length - countOf(slos, 'not-due')}`,
  'SLOs not due': ({ model }) => countOf(model.slos, 'not-due') || undefined,
  'properties held': ({ model }) => model.properties?.held,
  'not checked': ({ model }) => model.properties?.unchecked.length,
  regressions: ({ compared }, { changes }) => compared && countOf(changes, 'worse', 'accepted'),
};

export function summarizeSuite(suite: SuiteResult): SuiteSummary {
  const { revision, against, notCompared, seed, ranFor } = suite;
  const rows = suite.scenarios.map((scenario) => ({ ...rowOf(scenario, suite), directory: suite.dir }));
  const columns = Object.entries(COLUMNS).filter(([, read]) =>
    rows.some(({ series, outcome }) => series && read(series, outcome) !== undefined),
  );
  const facts = [
    notCompared,
    ...new Set(rows.map(({ outcome: { subject, backend } }) => backend && `${subject} on ${backend}`)),
    revision && `revision ${revision}`,
    against && `against ${against}`,
    seed && `seed ${seed}`,
  ];
  return {
    result: ranFor ? fitResult(wordOf(ranFor.exitCode), ranFor.exitCode, () => ranFor.reason) : resultOf(suite, rows),
    facts: facts.flatMap((fact) => fact || []),
    rows,
    heads: columns.map(([head]) => head),
    cellsOf: ({ series, outcome }) => columns.map(([, read]) => String((series && read(series, outcome)) ?? '-')),
  };
}

const [GO_ON_FACTOR, USUAL_LIMIT_MS] = [3, 600_000];

type Results = Pick<ScenarioRow, 'series' | 'upgrade'>;

const failuresOf = (rows: readonly Results[]) =>
  rows.flatMap(({ series }) => series?.runs.summary.gate?.failures ?? []);

export const flakyCount = (...rows: readonly Results[]): number =>
  countFailures(failuresOf(rows), 'flaky') +
  rows.flatMap(({ upgrade }) => upgrade?.phases.filter(({ isFlaky }) => isFlaky) ?? []).length;

/** A flaky failure is decided by more runs of its scenario. More time alone gives none if the first few are clean. */
const longerFlags = (runs: number, { timeLimitMs = USUAL_LIMIT_MS }: SuiteResult) => ({
  runs: Math.min(MAX_RUNS, GO_ON_FACTOR * runs),
  'max-runs': undefined,
  'time-limit': timeLimitText(GO_ON_FACTOR * timeLimitMs),
});

function rowOf(scenario: SuiteResult['scenarios'][number], suite: SuiteResult): Omit<ScenarioRow, 'directory'> {
  const { dir, notCompared, flags } = suite;
  const { name } = scenario;
  const { runs, next } = 'series' in scenario ? scenario.series.model : { runs: [], next: [] };
  // A scenario may have a seed of its own, and a later run takes the place of a first one that was cut off.
  const isLater = 'series' in scenario && scenario.series.runs.summary.gate?.cutOff !== undefined;
  const seed = isLater && runs[0]?.seed.startsWith(`${suite.seed}-`) ? suite.seed : (runs[0]?.seed ?? suite.seed);
  const isFlaky =
    flakyCount('series' in scenario ? { series: scenario.series } : 'upgrade' in scenario ? scenario : {}) > 0;
  const given = Object.entries<string | number | boolean | undefined>({
    ...flags,
    seed,
    ...(isFlaky && longerFlags(runs.length, suite)),
  });
  const args = [
    ...['test', name],
    ...given.flatMap(([flag, value]) => (!value ? [] : value === true ? `--${flag}` : [`--${flag}`, `${value}`])),
  ];
  const command = next.find(({ label }) => label === 'replay')?.text ?? formatCommand(args.map(shellQuote).join(' '));
  if ('error' in scenario) {
    const { exitCode, error: reason } = scenario;
    const outcome = { name, subject: '', result: { exitCode, reason }, changes: [], notCompared, caveats: [] };
    if (scenario.check !== undefined) {
      const { command, report } = scenario.check;
      const word = exitCode === EXIT.invalid ? 'invalid' : 'unknown';
      return { name, status: word, word, outcome, command, report: report && relative(dir, report) };
    }
    return { name, status: 'unknown', word: exitCode === EXIT.interrupted ? 'interrupted' : 'error', outcome, command };
  }
  if ('upgrade' in scenario) return { ...upgradeRow(scenario, suite), command };
  const { series } = scenario;
  const { word, hasWarning } = series.model.result;
  const report = series.runs.report && relative(dir, series.runs.report);
  const status = hasWarning ? 'allowed' : word === 'failed' ? 'invalid' : word;
  return { name, status, word, outcome: outcomeOf(series), series, report, command };
}

function upgradeRow(
  { name, upgrade, exitCode }: UpgradeOutcome,
  suite: SuiteResult,
): Omit<ScenarioRow, 'command' | 'directory'> {
  const notCompared = isDue(upgrade)
    ? undefined
    : (suite.notCompared ?? upgrade.notes[0] ?? 'not due without --against');
  const result = { exitCode, reason: notCompared ?? reasonOf(upgrade) };
  const outcome = { name, subject: '', result, changes: phaseChanges(upgrade), notCompared, caveats: [] };
  if (!isDue(upgrade)) return { name, upgrade, outcome, status: 'not-due', word: 'not due' };
  const word = wordOf(exitCode);
  const hasWarning = word === 'valid' && gapsOf(upgrade.phases.filter(({ status }) => status !== 'skipped')).length > 0;
  return { name, upgrade, outcome, word, status: hasWarning ? 'allowed' : word === 'failed' ? 'invalid' : word };
}

/** Each cause of a failure is named once, and as the screen leads with it. */
function briefsOf(rows: readonly ScenarioRow[]): NonNullable<Finding['brief']>[] {
  const findings = findingsOf({ rows });
  const failures = findings.filter(({ status }) => status === 'invalid' || status === 'missed');
  const leads = byCause(failures).map((group) => clearestFirst(group).find(({ brief }) => brief !== undefined));
  return [...leads, ...findings.filter((each) => !failures.includes(each))].flatMap((each) =>
    each?.brief === undefined ? [] : [each.brief],
  );
}

const NOTHING_TO_COMPARE = 'nothing to compare';

function resultOf(
  { exitCode, seed, notCompared, untestedChanges, missedChanges }: SuiteResult,
  listed: readonly ScenarioRow[],
): Result {
  const rows = listed.filter(({ word }) => word !== 'not due');
  const red = rows.filter(({ word }) => word !== 'valid').map(({ name }) => name);
  if (missedChanges !== undefined && red.length === 0) {
    const reasonAt = (detail: Detail): string =>
      detail === 'counts'
        ? 'the change was not tested, since both sides ran the same build'
        : missedText(missedChanges, detail);
    return fitResult(wordOf(exitCode), exitCode, reasonAt, undefined, seed);
  }
  const isSame = untestedChanges !== undefined && missedChanges === undefined;
  const expectations = rows.flatMap(({ series }) => ownExpectations(series?.runs.summary));
  const flaky = rows.filter((row) => flakyCount(row) > 0);
  const known = countFailures(failuresOf(rows), 'known');
  const flakyAt = (detail: Detail): string =>
    plural(flakyCount(...flaky), 'flaky failure') +
    inBrackets(
      flaky.map(({ name }) => name),
      detail,
    );
  const gone = expectations.filter(({ occurred, checked }) => occurred === 0 && checked > 0).length;
  const met = countOf(
    rows.flatMap(({ series }) => series?.model.slos ?? []),
    'met',
  );
  const accepted = countOf(
    rows.flatMap(({ series, outcome }) => (series ? outcome.changes : [])),
    'accepted',
  );
  const alone = rows.filter(({ outcome }) => outcome.notCompared !== undefined).map(({ name }) => name);
  const all = plural(rows.length, 'scenario');
  const briefs = briefsOf(rows.filter(({ word }) => word !== 'valid'));
  const harmAt = (detail: Detail): string => {
    const titles = [...new Set(briefs.map(([short]) => short))].slice(0, detail === 'names' ? 2 : 1);
    return briefs[0] === undefined ? '' : `${detail === 'values' ? briefs[0][1] : titles.join(', ')}; `;
  };
  const compared = red.length > 0 ? [] : rows.flatMap(({ series }) => series?.compared?.comparison ?? []);
  const reasonAt = (detail: Detail): string =>
    [
      red.length === 0
        ? `${all} passed`
        : `${harmAt(detail)}${red.length} of ${all} did not pass${inBrackets(red, detail)}`,
      red.length === 0 && flaky.length > 0 && flakyAt(detail),
      rows.length < listed.length && `${listed.length - rows.length} not due`,
      ...(red.length > 0
        ? []
        : gapsOf(rows.flatMap(({ upgrade }) => upgrade?.phases.filter(({ isFlaky }) => !isFlaky) ?? []))),
      red.length === 0 && met > 0 && !(detail === 'counts' && passText(compared)) && `${plural(met, 'SLO')} met`,
      ...(red.length > 0 || detail === 'counts'
        ? []
        : thinEvidencePhrase(rows.flatMap(({ series }) => series?.model.slos ?? []))),
      isSame ? NOTHING_TO_COMPARE : passText(compared, detail !== 'values'),
      notCompared !== undefined && (detail === 'counts' ? 'not compared' : notCompared),
      notCompared === undefined && alone.length > 0 && `${alone.length} not compared${inBrackets(alone, detail)}`,
      missedChanges && sameBuildPhrase(missedChanges, detail),
      accepted > 0 && `${plural(accepted, 'regression')} accepted`,
      ...discardedPhrase(sumOf(rows.map(({ series }) => series?.model.discardedRuns ?? 0))),
      known > 0 && plural(known, 'known defect'),
      ...expectedPhrase(expectations),
      gone > 0 && detail !== 'counts' && `${plural(gone, 'expected failure')} did not occur`,
    ]
      .filter(Boolean)
      .join(', ') + configPhrase(rows.flatMap(({ outcome }) => outcome.caveats));
  const isViolated = exitCode === EXIT.interrupted && rows.some(({ word }) => word === 'invalid');
  const fitted = (reason: typeof reasonAt): Result =>
    fitResult(isViolated ? 'invalid' : wordOf(exitCode), exitCode, reason, undefined, seed);
  // The screen has what these leave out.
  const counts = [
    red.length === 0 ? `${all} passed` : `${red.length} of ${all} did not pass`,
    red.length === 0 && flaky.length > 0 && flakyAt('counts'),
    red.length === 0 && known > 0 && plural(known, 'known defect'),
    red.length === 0 && isSame && NOTHING_TO_COMPARE,
    red.length === 0 && (notCompared !== undefined || alone.length > 0) && 'not compared',
  ]
    .filter(Boolean)
    .join(', ');
  const full = fitted(reasonAt);
  const room = MAX_COLUMNS - fitted(() => `; ${counts}`).line.length;
  const [harm = ''] = briefs[0] ?? [];
  // What an undecided gate needs matters more than its counts.
  const short = exitCode === EXIT.unknown && harm.length > room ? shorten(harm, room + counts.length) : undefined;
  const named = harm !== '' && room > 10 ? `${shorten(harm, room)}; ${counts}` : counts;
  const { line } = full.line.length <= MAX_COLUMNS ? full : fitted(() => short ?? named);
  return withWarning({ ...full, line }, countOf(rows, 'allowed') > 0);
}

const isDocument = (name: string): number => Number(/\.(md|rst|adoc)$|^(docs?\/|\.)/.test(name));

/** Documents come last, since they are not expected to change a build. */
export const changedFirst = (files: readonly string[]): string[] =>
  files.toSorted((a, b) => isDocument(a) - isDocument(b));

export function sameBuildPhrase(changed: readonly string[], detail: Detail): string {
  const shown = changedFirst(changed).slice(0, detail === 'values' ? 5 : detail === 'names' ? 2 : 1);
  const more = changed.length > shown.length ? ` and ${changed.length - shown.length} more` : '';
  return `the same build although ${shown.join(', ').replace(/\p{Cc}/gu, '?')}${more} changed`;
}

export const missedText = (changed: readonly string[], detail: Detail): string =>
  `not tested: both sides ran ${sameBuildPhrase(changed, detail)}`;

/** These come first, the last of them at the top. */
const NOTE_ORDER: readonly Note['kind'][] = ['outage', 'data-loss', 'setup', 'host', 'expected'];

/** The other undecided metrics stand only in the table of the comparison. */
const isLikelyHarm = (row: ComparedRow): boolean =>
  row.isSuspected === true && (row.possibleHarm?.isLikely === true || row.totals !== undefined);

/** The notes of all scenarios, expected failures first. A note that several share stands once. */
export function notesOf({ rows }: SuiteSummary) {
  const all = rows.flatMap(({ name, series, upgrade }) =>
    [
      ...(upgrade?.notes ?? []).flatMap((text) => notes('expected', text)),
      ...notes('evidence', undecidedText(series?.compared?.comparison.rows.filter(isLikelyHarm) ?? [])),
      ...(series?.model.notes ?? []),
    ].map((note) => ({ ...note, name })),
  );
  return [...new Map(all.map(({ text, kind }) => [text, kind]))]
    .map(([text, kind]) => {
      const names = all.filter((note) => note.text === text).map(({ name }) => name);
      return {
        kind,
        text: `in ${names.length === rows.filter(({ upgrade }) => !upgrade).length && names.length > 1 ? 'all scenarios' : names.join(', ')}: ${text}`,
      };
    })
    .sort((a, b) => NOTE_ORDER.indexOf(b.kind) - NOTE_ORDER.indexOf(a.kind));
}

export interface SuiteFinding extends Finding {
  readonly scenario: ScenarioRow;
  /** As the scenario has it. */
  readonly own: Finding;
  /** The page that shows it, relative to the suite's directory. */
  readonly report: string | undefined;
  /** The page of the run that it shows, likewise. */
  readonly runReport: string | undefined;
}

/**
 * The findings of all scenarios, in the order of harm. Each shows one run, since the scenario's page has the others.
 */
export function findingsOf({ rows }: Pick<SuiteSummary, 'rows'>): SuiteFinding[] {
  return inOrder(
    rows.flatMap((scenario) =>
      findingsIn(scenario).map(({ slo, runs, report, ...finding }) => ({
        ...finding,
        scenario,
        own: { ...finding, slo, runs },
        report: report === undefined ? scenario.report : `${scenario.name}/${report}`,
        runReport:
          report === undefined
            ? runs[0]?.report && relative(scenario.directory, runs[0].report)
            : `${scenario.name}/${report}`,
        text: `${scenario.name}: ${finding.text}`,
        runs: slo === undefined ? runs.slice(0, 1).map((run) => ({ ...run, report: undefined })) : [],
        evidence: slo === undefined ? finding.evidence : [`worst run: ${sloDetail(slo)}`, ...finding.evidence],
      })),
    ),
  );
}

function findingsIn({
  series,
  upgrade,
  outcome: { result },
  word,
}: ScenarioRow): readonly (Finding & Pick<ScenarioRow, 'report'>)[] {
  const all = upgrade ? phaseFindings(upgrade) : (series?.model.findings ?? []);
  // A scenario can pass with unknown runs.
  if (result.exitCode === EXIT.ok) return all.filter(({ status }) => status === 'allowed');
  const missing = series?.compared?.comparison.missing;
  const isExplained = ({ status, text }: Finding) =>
    status !== 'allowed' && text.toLowerCase() !== series?.runs.summary.gate?.shortfall?.toLowerCase();
  if (all.some(isExplained) || (missing === undefined && all.some(({ status }) => status !== 'allowed'))) return all;
  const isError = word === 'error' || ((series ?? upgrade) === undefined && word === 'invalid');
  const far = series?.compared && farWorseText(series.compared.comparison);
  const brief = isError
    ? ([result.reason.replace(/[:;(].*/s, '').trim(), result.reason] as const)
    : far
      ? ([far, far] as const)
      : undefined;
  const harm = isError ? 'recovery' : 'evidence';
  return [
    ...all,
    {
      harm,
      status: isError && word === 'invalid' ? word : 'unknown',
      text: missing ?? result.reason,
      brief,
      evidence: [],
      effects: [],
      runs: [],
    },
  ];
}

export const WARNING_LEGEND = 'passed, but with an accepted failure or a gap in its evidence, which its report names';
