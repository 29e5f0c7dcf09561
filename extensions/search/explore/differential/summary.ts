/** Formats the progress and the result of a differential search. */

import {
  expectationLines,
  PLAIN_TERMINAL,
  resultLine,
  timeLeft,
  wrapped,
} from '../../../../harness/app/text/terminal-text.ts';
import { formatDuration, formatInOneUnit, formatNumber, names, plural } from '../../../../harness/util/format.ts';
import { addTo } from '../../../../impl/primitives/entries.ts';
import { joinSections, table } from '../../../../reports/terminal/layout.ts';
import type { PairCounts } from '../../differential/differential-search.ts';
import type { Finding } from '../../differential/pair.ts';
import { claimsTable } from '../claims-table.ts';
import { codeCoverageTable } from '../code-coverage.ts';
import { searchedBuildLines } from '../searched-builds.ts';
import { commandsOf, type DifferentialReport } from './result-file.ts';

export function formatPairProgress(
  { trials, equal, repeats }: PairCounts,
  regressions: number,
  leftMs?: number,
): string {
  return [
    plural(trials, 'trial'),
    `${formatNumber(equal)} equal`,
    plural(repeats, 'repeat'),
    plural(regressions, 'regression'),
    ...(leftMs === undefined ? [] : [leftMs > 0 ? timeLeft(leftMs) : 'finishing']),
  ].join('  ');
}

export function differentialSummary(report: DifferentialReport): string {
  const { builds, tally, leftOut, regressions, exitCode } = report;
  const listed = (heading: string, findings: readonly Finding[]): string[] =>
    findings.length === 0
      ? []
      : [
          heading,
          ...findings.flatMap((each) => wrapped('  ', `${describe(each)}; see trial ${each.example.trial}`, 4)),
        ];
  return joinSections([
    report.identities
      ? searchedBuildLines(report.identities)
      : [`build: ${builds.new.name}`, `against: ${builds.old.name}`],
    countsTable(report.counts),
    claimsTable(tally.claims),
    codeCoverageTable(tally.code),
    expectationLines(tally.expectations),
    listed('Failures of both builds', report.shared),
    listed('Failures seen only with the old build', report.oldOnly),
    listed('Failures seen only with the new build, but not often enough to rule out chance', report.unconfirmed),
    listed('Improvements', report.improvements),
    ...regressionSections(report),
    [
      ...(leftOut.length === 0 ? [] : wrapped('note: ', `not tested, as the new build lacks them: ${names(leftOut)}`)),
      ...(report.directory === undefined ? [] : [`plans and results: ${report.directory}`]),
      ...(regressions.length > 0 && !report.all ? ['stopped at the first regression; --keep-going continues'] : []),
      resultLine(
        exitCode,
        `${resultText(report)}; seed ${report.seed},`,
        regressions.length > 0 ? 'failed' : undefined,
      ),
    ],
  ]);
}

function countsTable({ trials, equal, mixed, unknown, impossible, repeats }: PairCounts): string[] {
  const rows = Object.entries({
    'run with both builds': trials,
    'with equal histories': equal,
    'with mixed versions': mixed,
    'unknown with either build': unknown,
    'discarded: no plan could be generated': impossible,
    'repeats with other schedules': repeats,
  }).map(([title, count]) => ({ title, cells: [formatNumber(count)] }));
  return table('Trials', ['n'], rows, PLAIN_TERMINAL);
}

function describe({ name, failure, unit, pairs, scope, ...values }: Finding): string {
  if (failure !== undefined)
    return `${name}: old ${values.old}, new ${values.new} of ${plural(pairs, 'run')} of ${scope}`;
  const [before, after] = formatInOneUnit(unit, [values.old, values.new]);
  return `${name}: old ${before}, new ${after}, the means of ${plural(pairs, 'run')} of ${scope}`;
}

/** Returns one section for the regressions that the same pair shows. */
function regressionSections(report: DifferentialReport): string[][] {
  const byPair = new Map<string, Finding[]>();
  for (const each of report.regressions) addTo(byPair, each.example.plans.new.seed, each);
  return [...byPair.values()].map((findings) => {
    const { example } = findings[0] as Finding;
    const commands = commandsOf(example, report);
    return [
      ...findings.flatMap((each) => [
        ...wrapped('✗ ', describe(each)),
        ...(each.failure === undefined ? [] : wrapped('  ', each.failure.summary.split('\n')[0] ?? '')),
      ]),
      ...wrapped('  ', `trial ${example.trial} has: ${example.strata.join(', ')}`, 4),
      ...(commands === undefined ? [] : [`  old: ${commands.old}`, `  new: ${commands.new}`]),
    ];
  });
}

function resultText({ regressions, counts }: DifferentialReport): string {
  const [first] = regressions;
  if (first === undefined)
    return counts.unknown === counts.trials
      ? 'no trial had a verdict'
      : `no regression in ${plural(counts.trials, 'trial')}`;
  const when = `after ${plural(first.afterTrials, 'trial')} and ${formatDuration(first.afterMs)}`;
  return `${plural(regressions.length, 'regression')}${regressions.length > 1 ? ', the first' : ''} ${when}`;
}
