/** Prints the result of a suite: scenarios against results, and then only what needs attention. */
import { join } from 'node:path';
import {
  joinSections,
  markOf,
  paintMark,
  type Terminal,
  table,
  wrap,
  wrapCommand,
} from '../../../reports/terminal/layout.ts';
import { closingLines, latencyLines, noteLines, sloLines } from '../../../reports/terminal/sections.ts';
import { suiteJson, suiteMarkdown } from '../../experiments/suite/output/suite-files.ts';
import { findingsOf, notesOf, type ScenarioRow, summarizeSuite } from '../../experiments/suite/output/suite-summary.ts';
import type { SuiteResult } from '../../experiments/suite/suite.ts';
import { FILES } from '../../run/store/store.ts';
import { type CliIo, terminalOf, textStreamOf } from './io.ts';
import type { ShowFlags } from './show-runs.ts';

/** `shownDir` may be a link to the suite's directory. */
export function showSuite(suite: SuiteResult, flags: ShowFlags, io: CliIo, shownDir = suite.dir): void {
  const summary = summarizeSuite(suite);
  const { rows, heads, facts, result, cellsOf } = summary;
  const stream = textStreamOf(io, flags);
  const terminal = terminalOf(io, stream, flags.verbose);
  const lines = rows.map((row) => ({ status: row.status, title: row.name, cells: [row.word, ...cellsOf(row)] }));
  stream.write(
    joinSections([
      wrap('', facts.join(' · '), terminal),
      table('Scenario', ['result', ...heads], lines, terminal),
      noteLines(notesOf(summary), terminal),
      ...rows.map((row) => detailLines(row, terminal)),
      closingLines([{ label: 'report', text: join(shownDir, FILES.report) }], result, terminal),
    ]),
  );
  if (flags.json) io.stdout.write(`${JSON.stringify(suiteJson(suite, summary))}\n`);
  if (flags.markdown) io.stdout.write(suiteMarkdown(summary));
}

function detailLines(row: ScenarioRow, terminal: Terminal): string[] {
  const { name, status, series } = row;
  const findings = findingsOf(row);
  if (findings.length === 0 && !terminal.isVerbose) return [];
  const { next = [], latency = [], slos = [] } = series?.model ?? {};
  return [
    paintMark(`${markOf(status)} ${name}`, status, terminal),
    ...findings.flatMap(({ text, witness }) => [
      ...wrap('  ', text, terminal, 4),
      ...(witness ? wrap('    ', witness, terminal) : []),
    ]),
    ...next.flatMap(({ label, text }) => (label === 'replay' ? wrapCommand('  replay  ', text, terminal) : [])),
    ...(terminal.isVerbose ? [...latencyLines('Latency', latency, terminal), ...sloLines(slos, terminal)] : []),
  ];
}
