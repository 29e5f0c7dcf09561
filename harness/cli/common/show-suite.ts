/** Prints the result of a suite: scenarios against results, and then only what needs attention. */

import { join } from 'node:path';
import { MAX_FINDINGS } from '../../../reports/summary/findings.ts';
import type { Note } from '../../../reports/summary/model.ts';
import {
  joinSections,
  markOf,
  paintMark,
  type Terminal,
  table,
  tableLines,
  wrap,
  wrapCommand,
} from '../../../reports/terminal/layout.ts';
import {
  closingLines,
  findingSections,
  latencyLines,
  noteLines,
  sloLines,
  stepLines,
} from '../../../reports/terminal/sections.ts';
import { evidenceTables } from '../../gates/suite/output/evidence-tables.ts';
import { suiteJson, suiteMarkdown } from '../../gates/suite/output/suite-files.ts';
import {
  findingsOf,
  flakyCount,
  notesOf,
  type ScenarioRow,
  summarizeSuite,
  WARNING_LEGEND,
} from '../../gates/suite/output/suite-summary.ts';
import { isDue, phaseTable } from '../../gates/suite/output/upgrade-summary.ts';
import type { SuiteResult } from '../../gates/suite/suite.ts';
import { FILES } from '../../run/store/store.ts';
import { plural } from '../../util/format.ts';
import { type CliIo, terminalOf, textStreamOf } from './io.ts';
import type { ShowFlags } from './show-runs.ts';
import { storedLogLines } from './stored-log-lines.ts';

/** `shownDir` may be a link to the suite's directory. */
export function showSuite(suite: SuiteResult, flags: ShowFlags, io: CliIo, shownDir = suite.dir): void {
  const summary = summarizeSuite(suite);
  const { rows, heads, facts, result, cellsOf } = summary;
  const stream = textStreamOf(io, flags);
  const terminal = terminalOf(io, stream, flags.verbose);
  const lines = rows.map((row) => ({ status: row.status, title: row.name, cells: [row.word, ...cellsOf(row)] }));
  const failed = findingsOf(summary).find(({ status }) => status === 'invalid')?.scenario;
  stream.write(
    joinSections([
      wrap('', facts.join(' · '), terminal),
      [
        ...table('Scenario', ['result', ...heads], lines, terminal),
        ...(rows.some(({ status }) => status === 'allowed')
          ? wrap(`  ${markOf('allowed')} `, WARNING_LEGEND, terminal)
          : []),
      ],
      ...rows
        .filter(({ word }) => word !== 'valid' || rows.length === 1 || terminal.isVerbose)
        .map(({ name, series }) => stepLines(series?.model.steps, terminal, name)),
      ...rows.map(({ name, upgrade }) =>
        upgrade && isDue(upgrade) ? tableLines(phaseTable(name, upgrade), terminal) : [],
      ),
      ...evidenceTables(rows).map((each) => tableLines(each, terminal)),
      uncheckedLines(rows, terminal),
      suiteNoteLines(notesOf(summary), terminal),
      ...(terminal.isVerbose ? rows.map((row) => detailLines(row, terminal)) : []),
      ...findingSections(findingsOf(summary), terminal, ({ scenario }, next) =>
        next?.scenario === scenario
          ? []
          : wrapCommand(flakyCount(scenario) > 0 ? '    go on   ' : '    replay  ', scenario.command, terminal),
      ),
      storedLogLines(failed?.series?.model.findings ?? [], terminal, failed?.name),
      closingLines([{ label: 'report', text: join(shownDir, FILES.report) }], result, terminal),
    ]),
  );
  if (flags.json) io.stdout.write(`${JSON.stringify(suiteJson(suite, summary))}\n`);
  if (flags.markdown) io.stdout.write(suiteMarkdown(summary));
}

/** Expected failures are always listed. */
function suiteNoteLines(notes: readonly Note[], terminal: Terminal): string[] {
  const shown = notes.filter(({ kind }, index) => terminal.isVerbose || index < MAX_FINDINGS || kind === 'expected');
  const hidden = notes.length - shown.length;
  return [...noteLines(shown, terminal), ...(hidden === 0 ? [] : [`  and ${plural(hidden, 'more note')} (--verbose)`])];
}

function detailLines({ name, status, series }: ScenarioRow, terminal: Terminal): string[] {
  const { latency = [], slos = [] } = series?.model ?? {};
  const heading = paintMark(`${markOf(status)} ${name}`, status, terminal);
  return [heading, ...latencyLines('Latency', latency, terminal), ...sloLines(slos, terminal)];
}

/** Names the properties that no run of a scenario checked. */
function uncheckedLines(rows: readonly ScenarioRow[], terminal: Terminal): string[] {
  const parts = rows.flatMap(({ name, series }) => {
    const unchecked = series?.model.properties?.unchecked ?? [];
    return unchecked.length === 0 ? [] : `${name}: ${unchecked.join(', ')}`;
  });
  return parts.length === 0 ? [] : wrap('Not checked  ', parts.join('; '), terminal);
}
