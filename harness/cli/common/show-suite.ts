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
import { formatCommand } from '../../app/execution/artifacts.ts';
import { shellQuote } from '../../app/execution/self-command.ts';
import { suiteJson, suiteMarkdown } from '../../gates/suite/output/suite-files.ts';
import { findingsOf, notesOf, type ScenarioRow, summarizeSuite } from '../../gates/suite/output/suite-summary.ts';
import type { SuiteResult } from '../../gates/suite/suite.ts';
import { FILES } from '../../run/store/store.ts';
import { type CliIo, terminalOf, textStreamOf } from './io.ts';
import type { ShowFlags } from './show-runs.ts';

interface SuiteFlags extends ShowFlags {
  readonly file?: string | undefined;
  readonly against?: string | undefined;
  readonly runs?: number | undefined;
  readonly maxRuns?: number | undefined;
}

/** `shownDir` may be a link to the suite's directory. */
export function showSuite(suite: SuiteResult, flags: SuiteFlags, io: CliIo, shownDir = suite.dir): void {
  const summary = summarizeSuite(suite);
  const { rows, heads, facts, result, cellsOf } = summary;
  const stream = textStreamOf(io, flags);
  const terminal = terminalOf(io, stream, flags.verbose);
  const lines = rows.map((row) => ({ status: row.status, title: row.name, cells: [row.word, ...cellsOf(row)] }));
  stream.write(
    joinSections([
      wrap('', facts.join(' · '), terminal),
      table('Scenario', ['result', ...heads], lines, terminal),
      uncheckedLines(rows, terminal),
      noteLines(notesOf(summary), terminal),
      ...rows.map((row) => detailLines(row, scenarioCommand(row, suite, flags), terminal)),
      closingLines([{ label: 'report', text: join(shownDir, FILES.report) }], result, terminal),
    ]),
  );
  if (flags.json) io.stdout.write(`${JSON.stringify(suiteJson(suite, summary))}\n`);
  if (flags.markdown) io.stdout.write(suiteMarkdown(summary));
}

/** Repeats what no single run shows: a regression, a pooled SLO or an error. */
function scenarioCommand(
  { name, series }: ScenarioRow,
  suite: SuiteResult,
  { file, against, runs, maxRuns }: SuiteFlags,
): string {
  // A scenario may have a seed of its own.
  const seed = series?.model.runs[0]?.seed ?? suite.seed;
  const args = Object.entries({ file, against, runs, 'max-runs': maxRuns, seed }).flatMap(([flag, value]) =>
    value === undefined ? [] : [`--${flag}`, String(value)],
  );
  return formatCommand(['test', name, ...args].map(shellQuote).join(' '));
}

function detailLines(row: ScenarioRow, command: string, terminal: Terminal): string[] {
  const { name, status, series } = row;
  const findings = findingsOf(row);
  if (findings.length === 0 && !terminal.isVerbose) return [];
  const { next = [], latency = [], slos = [] } = series?.model ?? {};
  const replay = next.find(({ label }) => label === 'replay')?.text ?? command;
  return [
    paintMark(`${markOf(status)} ${name}`, status, terminal),
    ...findings.flatMap(({ text, witness }) => [
      ...wrap('  ', text, terminal, 4),
      ...(witness ? wrap('    ', witness, terminal) : []),
    ]),
    ...(findings.length > 0 ? wrapCommand('  replay  ', replay, terminal) : []),
    ...(terminal.isVerbose ? [...latencyLines('Latency', latency, terminal), ...sloLines(slos, terminal)] : []),
  ];
}

/** Names the properties that no run of a scenario checked. */
function uncheckedLines(rows: readonly ScenarioRow[], terminal: Terminal): string[] {
  const parts = rows.flatMap(({ name, series }) => {
    const unchecked = series?.model.properties?.unchecked ?? [];
    return unchecked.length === 0 ? [] : `${name}: ${unchecked.join(', ')}`;
  });
  return parts.length === 0 ? [] : wrap('Not checked  ', parts.join('; '), terminal);
}
