/** Prints the result of a suite: its screen, or with --verbose every scenario, note and finding. */

import { join } from 'node:path';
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
import { suiteJson } from '../../gates/suite/output/suite-files.ts';
import {
  findingsOf,
  flakyCount,
  notesOf,
  type ScenarioRow,
  type SuiteSummary,
  summarizeSuite,
  WARNING_LEGEND,
} from '../../gates/suite/output/suite-summary.ts';
import { isDue, phaseTable } from '../../gates/suite/output/upgrade-summary.ts';
import { screenMarkdown } from '../../gates/suite/screen/markdown.ts';
import { metricTable } from '../../gates/suite/screen/metric-table.ts';
import { screenOf } from '../../gates/suite/screen/screen.ts';
import { screenSections } from '../../gates/suite/screen/terminal.ts';
import { untestedLines } from '../../gates/suite/screen/untested.ts';
import type { SuiteResult } from '../../gates/suite/suite.ts';
import { FILES } from '../../run/store/store.ts';
import { type CliIo, terminalOf, textStreamOf } from './io.ts';
import type { ShowFlags } from './show-runs.ts';
import { storedLogLines } from './stored-log-lines.ts';

/** `shownDir` may be a link to the suite's directory. */
export function showSuite(suite: SuiteResult, flags: ShowFlags, io: CliIo, shownDir = suite.dir): void {
  const summary = summarizeSuite(suite);
  const screen = screenOf(suite, summary);
  const stream = textStreamOf(io, flags);
  const terminal = terminalOf(io, stream, flags.verbose);
  stream.write(
    joinSections(
      flags.verbose ? verboseSections(suite, summary, terminal, shownDir) : screenSections(screen, terminal, shownDir),
    ),
  );
  if (flags.json) io.stdout.write(`${JSON.stringify(suiteJson(suite, summary))}\n`);
  if (flags.markdown) io.stdout.write(screenMarkdown(screen));
}

function verboseSections(suite: SuiteResult, summary: SuiteSummary, terminal: Terminal, shownDir: string): string[][] {
  const { rows, heads, facts, result, cellsOf } = summary;
  const lines = rows.map((row) => ({ status: row.status, title: row.name, cells: [row.word, ...cellsOf(row)] }));
  const [findings, metrics] = [findingsOf(summary), metricTable(rows)];
  const failed = findings.find(({ status }) => status === 'invalid')?.scenario;
  const untested = untestedLines(suite, rows, []).flatMap((text) => wrap('  ', text, terminal, 4));
  return [
    wrap('', facts.join(' · '), terminal),
    [
      ...table('Scenario', ['result', ...heads], lines, terminal),
      ...(rows.some(({ status }) => status === 'allowed')
        ? wrap(`  ${markOf('allowed')} `, WARNING_LEGEND, terminal)
        : []),
    ],
    ...rows.map(({ name, series }) => stepLines(series?.model.steps, terminal, name)),
    ...rows.map(({ name, upgrade }) =>
      upgrade && isDue(upgrade) ? tableLines(phaseTable(name, upgrade), terminal) : [],
    ),
    metrics.rows.length === 0 ? [] : tableLines(metrics, terminal),
    untested.length === 0 ? [] : [terminal.paint('bold', 'Not tested'), ...untested],
    uncheckedLines(rows, terminal),
    noteLines(notesOf(summary), terminal),
    ...rows.map((row) => detailLines(row, terminal)),
    ...findingSections(findings, terminal, ({ scenario }, next) =>
      next?.scenario === scenario
        ? []
        : wrapCommand(flakyCount(scenario) > 0 ? '    go on   ' : '    replay  ', scenario.command, terminal),
    ),
    storedLogLines(failed?.series?.model.findings ?? [], terminal, failed?.name),
    closingLines([{ label: 'report', text: join(shownDir, FILES.report) }], result, terminal),
  ];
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
