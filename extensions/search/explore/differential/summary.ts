/** Formats the progress and the result of a differential search. */

import {
  expectationLines,
  PLAIN_TERMINAL,
  resultLine,
  timeLeft,
  wrapped,
} from '../../../../harness/app/text/terminal-text.ts';
import { joinSections, table } from '../../../../reports/terminal/layout.ts';
import { formatDuration, formatInOneUnit, formatNumber, names, plural } from '../../../../util/format.ts';
import type { NewFailure } from '../../differential/failure-rates.ts';
import type { Finding } from '../../differential/pair.ts';
import type { PairCounts, Regression } from '../../differential/result.ts';
import { claimsTable } from '../claims-table.ts';
import { codeCoverageTable } from '../code-coverage.ts';
import { searchedBuildLines } from '../searched-builds.ts';
import { type ChangedLines, neverRanTexts } from './changed-lines.ts';
import { commandsOf, type DifferentialReport } from './result-file.ts';

export function formatPairProgress(
  { trials, reached, equal, repeats }: PairCounts,
  regressions: number,
  leftMs?: number,
): string {
  return [
    plural(trials, 'trial'),
    ...(reached === undefined ? [] : [`${formatNumber(reached)} ran the change`]),
    `${formatNumber(equal)} equal`,
    plural(repeats, 'repeat'),
    plural(regressions, 'regression'),
    ...(leftMs === undefined ? [] : [leftMs > 0 ? timeLeft(leftMs) : 'finishing']),
  ].join('  ');
}

export function differentialSummary(report: DifferentialReport): string {
  const { builds, tally, changedLines, regressions } = report;
  const section = (heading: string, items: readonly string[]): string[] =>
    items.length === 0 ? [] : [heading, ...items.flatMap((item) => wrapped('  ', item, 4))];
  const itemOf = (each: Finding): string =>
    `${describe(each)}${each.error === undefined ? '' : `; ${errorText(each)}`}; see trial ${each.example.trial}`;
  return joinSections([
    report.identities
      ? searchedBuildLines(report.identities)
      : [`build: ${builds.new.name}`, `against: ${builds.old.name}`],
    table('Trials', ['n'], countRows(report.counts), PLAIN_TERMINAL),
    claimsTable(tally.claims),
    codeCoverageTable(tally.code),
    changedLines === undefined ? [] : section(neverRanHeading(changedLines), neverRanTexts(changedLines)),
    expectationLines(tally.expectations),
    ...listedFindings(report).map(([heading, findings]) => section(heading, findings.map(itemOf))),
    ...report.unconfirmed.map((each) => unconfirmedSection(each, report)),
    ...regressionSections(report),
    [
      ...notesOf(report).flatMap((note) => wrapped('note: ', note)),
      ...(report.directory === undefined ? [] : [`plans and results: ${report.directory}`]),
      ...(regressions.length > 0 && !report.all ? ['stopped at the first regression; --keep-going continues'] : []),
      resultOf(report, { hasCommand: true }).line,
    ],
  ]);
}

export const neverRanHeading = ({ total, ran }: ChangedLines): string =>
  `Changed lines that never ran: ${formatNumber(total - ran)} of ${formatNumber(total)}`;

/** Returns the findings that fail nothing, under their headings. */
export const listedFindings = (report: DifferentialReport): (readonly [string, readonly Finding[]])[] => [
  ['Failures of both builds', report.shared],
  ['Failures seen only with the old build', report.oldOnly],
  ['Improvements', report.improvements],
  ['Worse with the new build', report.onPlan ?? []],
];

export const notesOf = ({ leftOut, changedLines }: DifferentialReport): string[] => [
  ...(leftOut.length === 0 ? [] : [`not tested, as the new build lacks them: ${names(leftOut)}`]),
  ...(changedLines?.hasOtherChanges
    ? [
        `these changed but have no coverage counters, so it is not known whether their changes ran: ${names(changedLines.otherChanges)}; for hand-written Go code, add its package to go.cover`,
      ]
    : []),
];

export function countRows({ trials, reached, newOnly, equal, mixed, unknown, impossible, repeats }: PairCounts) {
  const rows = Object.entries({
    'in all': trials,
    'that ran a changed line': reached,
    'run with both builds': trials - newOnly,
    'with equal histories': equal,
    'with mixed versions': mixed,
    'unknown with either build': unknown,
    'discarded: no plan could be generated': impossible,
    'repeats with other schedules': repeats,
  });
  if (trials + impossible === 0) return [];
  return rows.flatMap(([title, count]) => (count === undefined ? [] : [{ title, cells: [formatNumber(count)] }]));
}

export function describe({ name, failure, unit, pairs, scope, ...values }: Finding): string {
  if (failure !== undefined)
    return `${name}: old ${values.old}, new ${values.new} of ${plural(pairs, 'run')} of ${scope}`;
  const [before, after] = formatInOneUnit(unit, [values.old, values.new]);
  return `${name}: old ${before}, new ${after}, ${pairs === 1 ? 'in' : 'the means of'} ${plural(pairs, 'run')} of ${scope}`;
}

const firstLine = (text: string): string => text.split('\n')[0] ?? '';
const errorText = ({ error = '' }: Finding): string => `the first error: ${firstLine(error)}`;

export const detailsOf = (regression: Finding & Pick<Regression, 'effects'>): string[] => [
  ...(regression.failure === undefined ? [] : [firstLine(regression.failure.summary)]),
  ...(regression.error === undefined ? [] : [errorText(regression)]),
  ...(regression.effects === undefined ? [] : [`together with it: ${regression.effects.join('; ')}`]),
];

export function describeUnconfirmed({ status, recurrence, ...finding }: NewFailure): string {
  const onPlan = `${recurrence.count} of ${plural(recurrence.runs, 'run')} of the plan of trial ${finding.example.trial}`;
  return `${status}: ${describe(finding)}, and ${onPlan}`;
}

export const isFailing = ({ status }: NewFailure, { failsOnFlaky }: DifferentialReport): boolean =>
  failsOnFlaky && status === 'flaky';

function unconfirmedSection(failure: NewFailure, report: DifferentialReport): string[] {
  const commands = commandsOf(failure, report);
  return [
    ...wrapped(isFailing(failure, report) ? '✗ ' : '! ', describeUnconfirmed(failure)),
    ...detailsOf(failure).flatMap((detail) => wrapped('  ', detail)),
    ...(commands === undefined ? [] : [`  new: ${commands.new}`, `  more runs: ${commands.further}`]),
  ];
}

/** Returns one section for the regressions that the same pair shows. */
function regressionSections(report: DifferentialReport): string[][] {
  const byPair = Map.groupBy(report.regressions, (each) => each.example.plans.new.seed);
  return [...byPair.values()].map((findings) => {
    const { example } = findings[0] as Finding;
    const commands = findings.flatMap((each) => {
      const own = commandsOf(each, report);
      if (own === undefined) return [];
      return own.both === undefined ? [`  old: ${own.old}`, `  new: ${own.new}`] : [`  compare: ${own.both}`];
    });
    return [
      ...findings.flatMap((each) => [
        ...wrapped('✗ ', describe(each)),
        ...detailsOf(each).flatMap((detail) => wrapped('  ', detail)),
      ]),
      ...wrapped('  ', `trial ${example.trial} has: ${example.strata.join(', ')}`, 4),
      ...new Set(commands),
    ];
  });
}

export const hasFailed = (report: DifferentialReport): boolean =>
  report.regressions.length > 0 || report.unconfirmed.some((each) => isFailing(each, report));

/** With `hasCommand`, a result without a regression says how to go on with its first unconfirmed failure. */
export function resultOf(
  report: DifferentialReport,
  { hasCommand = false } = {},
): { readonly reason: string; readonly line: string } {
  const groups = (['undecided', 'flaky'] as const).map((wanted) =>
    report.unconfirmed.filter(({ status }) => status === wanted),
  );
  const [first] = groups.flat();
  const command = hasCommand && report.regressions.length === 0 && first && commandsOf(first, report)?.further;
  const parts = [reasonOf(report), ...groups.flatMap(groupText), ...(command ? [`more runs: ${command}`] : [])];
  const reason = parts.join('; ');
  const word = hasFailed(report) ? 'failed' : undefined;
  return { reason, line: resultLine(report.exitCode, `${reason}; seed ${report.seed},`, word) };
}

function groupText([first, ...others]: readonly NewFailure[]): string[] {
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : `, and ${others.length} more`;
  return [`${first.status}: ${first.failure?.property} in trial ${first.example.trial}${more}`];
}

function reasonOf({ regressions, counts, missingEvidence, changedLines }: DifferentialReport): string {
  const [first] = regressions;
  if (first !== undefined) {
    const when = `after ${plural(first.afterTrials, 'trial')} and ${formatDuration(first.afterMs)}`;
    return `${plural(regressions.length, 'regression')}${regressions.length > 1 ? ', the first' : ''} ${when}`;
  }
  if (changedLines?.isUnchanged) return 'the change touches no executable code';
  const { total = 0, ran = 0 } = changedLines ?? {};
  const lines = total === 0 ? '' : `, which ran ${formatNumber(ran)} of ${plural(total, 'changed line')}`;
  return missingEvidence ?? `no regression in ${plural(counts.trials, 'trial')}${lines}`;
}
