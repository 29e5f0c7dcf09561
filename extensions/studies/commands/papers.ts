/** `hearsay papers`: reproduces tables from papers, and compares each published value with the measured one. */

import { join } from 'node:path';
import type { Command } from '@commander-js/extra-typings';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { writeOutputFiles } from '../../../harness/app/execution/files.ts';
import { texts, toggle } from '../../../harness/app/options/option-kinds.ts';
import { reworded, shared } from '../../../harness/app/options/run-options.ts';
import { resultLine } from '../../../harness/app/text/terminal-text.ts';
import { createOutDirectory } from '../../../harness/cli/common/flags.ts';
import { addCommand, type CommandHelp, EXIT_HELP } from '../../../harness/cli/common/help.ts';
import { type CliIo, type Finish, terminalOf } from '../../../harness/cli/common/io.ts';
import { jsonLine } from '../../../harness/cli/common/json-output.ts';
import { loadCharts } from '../../../reports/chart.ts';
import type { TableRow } from '../../../reports/table.ts';
import { joinSections, type Terminal, table, wrap } from '../../../reports/terminal/layout.ts';
import { unknownName } from '../../../util/errors.ts';
import { formatChange, formatNumber } from '../../../util/format.ts';
import {
  type CellVerdict,
  differenceOf,
  type Paper,
  type PaperCell,
  type PaperTable,
  verdictOf,
} from '../papers/cell.ts';
import { papersCsv, papersPage } from '../papers/files.ts';
import { lifeguard } from '../papers/lifeguard/paper.ts';
import { PAPERS } from '../papers/papers.ts';

const DEFAULT_SEED = 'papers';
const ALL_PAPERS: readonly Paper[] = [...PAPERS, lifeguard];

const HELP: CommandHelp = {
  description: 'Reproduce published tables with models of the protocols, and compare each cell with its reference.',
  notes: { 'Exit codes': ['0 all checked cells match', '1 some do not', EXIT_HELP.usage] },
};

const OPTIONS = {
  only: texts('<names...>', `some of ${ALL_PAPERS.map((paper) => paper.name).join(', ')}`),
  quick: toggle('use fewer runs'),
  ...reworded({ seed: `seed of all random choices (default: ${DEFAULT_SEED})` }),
  ...shared('json'),
  ...reworded({ out: 'write papers.html and papers.csv here' }),
};

export function addPapersCommand(program: Command, io: CliIo, finish: Finish): void {
  addCommand(program, 'papers', HELP, OPTIONS).action(async (options) => {
    const outDir = createOutDirectory(options.out);
    const tables: PaperTable[] = [];
    for (const paper of selectPapers(options.only)) {
      io.stderr.write(`${paper.name} ...\n`);
      tables.push(paper.reproduce({ seed: options.seed ?? DEFAULT_SEED, quick: options.quick === true }));
    }
    if (outDir !== undefined) {
      writeOutputFiles(outDir, {
        'papers.csv': papersCsv(tables),
        'papers.html': papersPage(tables, await loadCharts()),
      });
      io.stderr.write(`report: ${join(outDir.path, 'papers.html')}\n`);
    }
    const mismatches = tables.flatMap(({ cells }) => cells).filter((cell) => verdictOf(cell) === 'off').length;
    const exitCode = exitCodeFor({ invalid: mismatches > 0 });
    const terminal = terminalOf(io, io.stdout);
    if (options.json === true) io.stdout.write(jsonLine({ tables: tables.map(withVerdicts), off: mismatches }));
    else
      io.stdout.write(joinSections([...tables.map((paper) => tableLines(paper, terminal)), summary(tables, exitCode)]));
    finish(exitCode);
  });
}

function selectPapers(only: readonly string[] | undefined): readonly Paper[] {
  if (only === undefined) return ALL_PAPERS;
  const names = ALL_PAPERS.map((paper) => paper.name);
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw unknownName('unknown table in --only', unknown, names, `use any of ${names.join(', ')}`);
  return ALL_PAPERS.filter((paper) => only.includes(paper.name));
}

function withVerdicts(paper: PaperTable): object {
  const cells = paper.cells.map((cell) => ({
    ...cell,
    difference: differenceOf(cell) ?? null,
    verdict: verdictOf(cell),
  }));
  return { ...paper, cells };
}

const HEADS = ['published', 'simulated', 'measured', 'difference'];
const CELL_STATUS = { holds: 'valid', off: 'invalid', shown: 'unchecked' } as const;

function tableLines({ title, method, cells }: PaperTable, terminal: Terminal): string[] {
  const heading = wrap('', title, terminal).map((line) => terminal.paint('bold', line));
  return [...heading, ...wrap('', method, terminal), ...table('', HEADS, cells.map(rowOf), terminal)];
}

function rowOf(cell: PaperCell): TableRow {
  const values = [cell.published, cell.simulated, cell.measured].map((value) => formatOptional(value, formatNumber));
  return {
    status: CELL_STATUS[verdictOf(cell)],
    title: `${cell.row}: ${cell.figure}`,
    cells: [...values, formatOptional(differenceOf(cell), formatChange)],
    details: cell.notGated === undefined ? [] : [`not checked: ${cell.notGated}`],
  };
}

/** Returns a legend, and the verdict counts over all tables. */
function summary(tables: readonly PaperTable[], exitCode: number): string[] {
  const verdicts = tables.flatMap(({ cells }) => cells.map(verdictOf));
  const count = (wanted: CellVerdict): number => verdicts.filter((verdict) => verdict === wanted).length;
  const counts = `${count('holds')} of ${verdicts.length} values match, ${count('off')} differ, ${count('shown')} not checked;`;
  return [
    'The difference is relative to the published value or, without one, to the simulated value.',
    resultLine(exitCode, counts),
  ];
}

function formatOptional(value: number | null | undefined, format: (value: number) => string): string {
  return value === null || value === undefined ? '-' : format(value);
}
