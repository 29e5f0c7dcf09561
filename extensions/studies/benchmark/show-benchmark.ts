/** Writes the results in a benchmark's directory as HTML, Markdown and CSV. */

import { join } from 'node:path';
import { writeAllAtomically } from '../../../harness/run/store/store.ts';
import { loadCharts } from '../../../reports/chart.ts';
import { FOOTER } from '../../../reports/markdown/layout.ts';
import { joinSections } from '../../../reports/terminal/layout.ts';
import { cellsOf } from './cells.ts';
import { type BuildPair, differenceLines, differencesMarkdown } from './compare-builds.ts';
import { readStoredDefinitions } from './corpus.ts';
import { benchmarkPage } from './page.ts';
import { readResults } from './results.ts';
import { csvOf, headlinesText, markdownOf } from './tables.ts';
import { headlineLines, terminalTables } from './terminal.ts';

const PAGE = 'benchmark.html';

export interface BenchmarkReportOptions {
  /** Systems that could not run, each with the reason. */
  readonly absent?: readonly string[];
  readonly pair?: BuildPair | undefined;
}

/** Writes the report files and returns the text for the terminal. */
export async function showBenchmark(out: string, options: BenchmarkReportOptions = {}): Promise<string> {
  const { absent = [], pair } = options;
  const { contenders, scenarios } = await readStoredDefinitions(out);
  const cells = cellsOf(contenders, scenarios);
  const results = (await readResults(out, cells)).filter(({ rows }) => rows.length > 0);
  if (results.length === 0) return 'no run finished\n';
  const tables = markdownOf(results);
  const headlines = pair === undefined ? headlinesText(results) : differencesMarkdown(results, pair);
  writeAllAtomically(out, {
    [PAGE]: benchmarkPage(results, absent, await loadCharts()),
    'benchmark.csv': csvOf(results),
    'benchmark.md': `${headlines}\n${tables}\n${FOOTER}\n`.trimStart(),
  });
  // Headlines go last, because in a terminal the last lines are read first.
  const conclusions = pair === undefined ? headlineLines(results) : differenceLines(results, pair);
  return joinSections([...terminalTables(results), conclusions, [`report: ${join(out, PAGE)}`]]);
}
