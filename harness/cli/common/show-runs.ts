/** Prints the summary of several runs, for `nemesis --runs` and `check`. */
import { runsText } from '../../../reports/terminal/runs.ts';
import { terminalTable } from '../../gates/multi-run/comparison-table.ts';
import { type SeriesSummary, seriesMarkdown } from '../../gates/multi-run/series-summary.ts';
import { type CliIo, terminalOf, textStreamOf } from './io.ts';
import type { RunFlags } from './run-and-show.ts';

export type ShowFlags = Partial<Pick<RunFlags, 'json' | 'markdown' | 'verbose'>>;

/** Returns the exit code. */
export function showRuns(series: SeriesSummary, flags: ShowFlags, io: CliIo): number {
  const { model, compared } = series;
  const { summary } = series.runs;
  const stream = textStreamOf(io, flags);
  const remarks = compared === undefined ? [] : [terminalTable(compared, terminalOf(io, stream)).trimEnd()];
  stream.write(runsText(model, terminalOf(io, stream, flags.verbose), remarks));
  if (flags.json) io.stdout.write(`${JSON.stringify(summary.runs.length === 0 ? null : summary)}\n`);
  if (flags.markdown) io.stdout.write(seriesMarkdown(series));
  return model.result.exitCode;
}
