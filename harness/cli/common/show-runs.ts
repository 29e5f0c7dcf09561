/** Prints the summary of several runs, for `nemesis --runs` and `check`. */
import { runsText } from '../../../reports/terminal/runs.ts';
import { terminalTable } from '../../gates/multi-run/comparison-table.ts';
import { type SeriesSummary, seriesMarkdown } from '../../gates/multi-run/series-summary.ts';
import { type CliIo, terminalOf, textStreamOf } from './io.ts';
import type { RunFlags } from './run-and-show.ts';
import { storedLogLines } from './stored-log-lines.ts';

export type ShowFlags = Partial<Pick<RunFlags, 'json' | 'markdown' | 'verbose'>>;

/** Returns the exit code. */
export function showRuns(series: SeriesSummary, flags: ShowFlags, io: CliIo): number {
  const { model, compared } = series;
  const { summary } = series.runs;
  const stream = textStreamOf(io, flags);
  const remarks = compared === undefined ? [] : [terminalTable(compared, terminalOf(io, stream)).trimEnd()];
  const terminal = terminalOf(io, stream, flags.verbose);
  const logs = storedLogLines(model.findings, terminal);
  stream.write(
    runsText(model, terminal, [...logs, ...(logs.length > 0 && remarks.length > 0 ? [''] : []), ...remarks]),
  );
  if (flags.json) io.stdout.write(`${JSON.stringify(summary.runs.length === 0 ? null : summary)}\n`);
  if (flags.markdown) io.stdout.write(seriesMarkdown(series));
  return model.result.exitCode;
}
