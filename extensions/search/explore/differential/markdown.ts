/** summary.md, junit.xml and metrics.prom of a differential search. */
import { resultFiles } from '../../../../harness/gates/multi-run/result-files.ts';
import { code, documentOf, joinBlocks, list, table, text } from '../../../../reports/markdown/layout.ts';
import type { Change } from '../../../../reports/summary/model.ts';
import { EXIT } from '../../../../util/exit-codes.ts';
import { markdownCodeBlock } from '../../../../util/markdown.ts';
import { neverRanTexts } from './changed-lines.ts';
import { commandsOf, type DifferentialReport } from './result-file.ts';
import {
  countRows,
  describe,
  describeUnconfirmed,
  detailsOf,
  hasFailed,
  isFailing,
  listedFindings,
  neverRanHeading,
  notesOf,
  resultOf,
} from './summary.ts';

/** Returns the texts by file name. */
export function differentialResultFiles(report: DifferentialReport): Record<string, string> {
  const { exitCode, regressions, unconfirmed, space } = report;
  const outcome = {
    name: 'differential search',
    subject: space.protocols.join(', '),
    result: { exitCode, reason: resultOf(report).reason },
    changes: [
      ...regressions.map((each): Change => ({ name: each.name, status: 'worse', detail: describe(each) })),
      ...unconfirmed.map((each): Change => {
        const further = commandsOf(each, report)?.further;
        return {
          name: each.name,
          status: isFailing(each, report) ? 'worse' : each.status === 'flaky' ? 'accepted' : 'unclear',
          detail: describeUnconfirmed(each),
          evidence: further === undefined ? [] : [`more runs: ${further}`],
        };
      }),
    ],
    caveats: notesOf(report),
  };
  return resultFiles(outcome, markdownOf(report));
}

function markdownOf(report: DifferentialReport): string {
  const { changedLines, regressions, unconfirmed, exitCode } = report;
  const section = (heading: string, items: readonly string[]): string =>
    items.length === 0 ? '' : joinBlocks([`**${heading}**`, list(items)]);
  const neverRan = changedLines === undefined ? [] : neverRanTexts(changedLines);
  const hasWarning = neverRan.length + unconfirmed.length > 0;
  const word = hasFailed(report) ? 'failed' : exitCode === EXIT.ok ? 'valid' : 'unknown';
  return documentOf({ word, line: resultOf(report).line, ...(word === 'valid' && hasWarning && { hasWarning }) }, [
    changedLines === undefined ? '' : section(neverRanHeading(changedLines), neverRan.map(code)),
    ...regressions.flatMap((each) => {
      const commands = commandsOf(each, report);
      return [
        `**${text(describe(each))}**`,
        list(detailsOf(each).map(text)),
        commands === undefined ? '' : markdownCodeBlock(commands.both ?? `${commands.old}\n${commands.new}`),
      ];
    }),
    ...unconfirmed.flatMap((each) => {
      const commands = commandsOf(each, report);
      return [
        `**${text(describeUnconfirmed(each))}**`,
        list(detailsOf(each).map(text)),
        commands === undefined ? '' : markdownCodeBlock(`${commands.new}\n${commands.further}`),
      ];
    }),
    ...listedFindings(report).map(([heading, findings]) =>
      section(
        heading,
        findings.map((each) => text(describe(each))),
      ),
    ),
    table({ title: 'Trials', columns: ['n'], rows: countRows(report.counts) }),
    ...notesOf(report).map((note) => text(`note: ${note}`)),
  ]);
}
