/** Compares two sets of stored runs, and prints and stores the result. */

import { join } from 'node:path';
import { gateText } from '../../../reports/terminal/runs.ts';
import type { OutputDirectory } from '../../app/execution/files.ts';
import { storeSummary } from '../../app/execution/run-summary.ts';
import { storedCaveats } from '../../experiments/caveat-lines.ts';
import { type ComparisonTable, terminalTable } from '../../experiments/multi-run/comparison-table.ts';
import { storeBaseline } from '../../experiments/multi-run/output-files.ts';
import { writeSeriesFiles } from '../../experiments/multi-run/result-files.ts';
import { resultLineOf } from '../../experiments/multi-run/result-line.ts';
import {
  type FinishedRuns,
  type SeriesSummary,
  seriesMarkdown,
  summarizeSeries,
} from '../../experiments/multi-run/series-summary.ts';
import type { StoredRunsOptions } from '../../experiments/multi-run/stored-runs.ts';
import { UserError } from '../../model/errors.ts';
import { FILES } from '../../run/store/store.ts';
import { checkSameConditions } from '../../slo/conditions.ts';
import { createOutDirectory } from './flags.ts';
import { type CliIo, terminalOf } from './io.ts';
import { readCurrentSummary } from './read-summary.ts';

/** The flags of `compare`. */
export interface ComparisonOptions extends Pick<StoredRunsOptions, 'protocols' | 'system'> {
  readonly gate?: boolean | undefined;
  readonly allowRegression?: boolean | undefined;
  readonly minChange?: number | undefined;
  /** A new or empty directory for the comparison's files. */
  readonly out?: string | undefined;
  readonly markdown?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly verbose?: boolean | undefined;
}

/** Returns the exit code. */
export async function showComparison(
  before: string,
  after: string,
  options: ComparisonOptions,
  io: CliIo,
): Promise<number> {
  const { gate, allowRegression, markdown, json, out, minChange: change, verbose } = options;
  const source = { protocols: options.protocols, system: options.system, log: (line: string) => io.stderr.write(line) };
  const summary = await readCurrentSummary(after, source);
  const readBaseline = async (): Promise<Pick<FinishedRuns, 'baseline'>> => {
    const baseline = await readCurrentSummary(before, source);
    checkSameConditions(baseline, summary);
    return { baseline };
  };
  const runs: FinishedRuns = {
    ...(await (gate ? readBaseline().catch(withoutBaseline) : readBaseline())),
    dir: undefined,
    summary,
    change,
    mode: gate ? 'gate' : 'comparison',
    acceptsRegressions: allowRegression,
  };
  const outDir = createOutDirectory(out);
  const series = outDir === undefined ? summarizeSeries(runs) : await storeComparison(runs, outDir);
  const { model, compared: table } = series;
  if (markdown && !json) io.stdout.write(seriesMarkdown(series));
  const infoStream = json || markdown ? io.stderr : io.stdout;
  if (table === undefined) infoStream.write(`${runs.whyNotCompared}\n\n`);
  else if (json) io.stdout.write(`${JSON.stringify(jsonOf(table))}\n`);
  else if (!markdown) io.stdout.write(terminalTable(table, terminalOf(io, io.stdout, verbose)));
  if (outDir !== undefined) infoStream.write(`report: ${series.runs.report}\n`);
  if (gate) infoStream.write(`${gateText({ ...model, next: [] }, terminalOf(io, infoStream, verbose))}\n`);
  if (gate || infoStream === io.stdout) infoStream.write(`${resultLineOf(model.result)}\n`);
  return model.result.exitCode;
}

function jsonOf({ before, after, comparison: { rows, skipped } }: ComparisonTable) {
  const caveats = storedCaveats([...before.runs, ...after.runs]);
  return { ran: before.ran, rows, skipped, ...(caveats.length > 0 && { caveats }) };
}

/** Also stores both summaries, so that the files can be regenerated. */
async function storeComparison(runs: FinishedRuns, output: OutputDirectory): Promise<SeriesSummary> {
  const dir = output.path;
  try {
    storeSummary(dir, runs.summary);
    if (runs.baseline !== undefined) storeBaseline(dir, runs.baseline, runs.change);
    return await writeSeriesFiles({ ...runs, dir, report: join(dir, FILES.report) });
  } catch (error) {
    output.discard();
    throw error;
  }
}

/** `--gate` must give a result even without a usable baseline. */
function withoutBaseline(error: unknown): Pick<FinishedRuns, 'whyNotCompared'> {
  if (error instanceof UserError) return { whyNotCompared: `nothing was compared: ${error.message}` };
  throw error;
}
