/** Compares two sets of stored runs, for the command and the library. */
import { join } from 'node:path';
import { checkSameConditions } from '../../../domain/slo/conditions.ts';
import { UserError } from '../../../util/errors.ts';
import { createOutputDirectory, type OutputDirectory } from '../../app/execution/files.ts';
import { storeSummary } from '../../app/execution/run-summary.ts';
import { FILES } from '../../run/store/store.ts';
import { storeBaseline } from './output-files.ts';
import { readCurrentSummary } from './read-summary.ts';
import { writeSeriesFiles } from './result-files.ts';
import { type FinishedRuns, type SeriesSummary, summarizeSeries } from './series-summary.ts';
import type { StoredRunsOptions } from './stored-runs.ts';

export interface StoredComparison extends Pick<StoredRunsOptions, 'protocols' | 'system' | 'log'> {
  readonly gate?: boolean | undefined;
  readonly allowRegression?: boolean | undefined;
  readonly minChange?: number | undefined;
  /** A new or empty directory for the comparison's files. */
  readonly out?: string | undefined;
}

export function checkComparisonFlags(options: Pick<StoredComparison, 'gate' | 'allowRegression'>): void {
  if (options.allowRegression && !options.gate) {
    throw new UserError('--allow-regression has no effect without --gate', undefined, 'add --gate, or leave it out');
  }
}

export async function compareStored(before: string, after: string, options: StoredComparison): Promise<SeriesSummary> {
  const { gate, allowRegression, out, minChange: change } = options;
  const summary = await readCurrentSummary(after, options);
  const readBaseline = async (): Promise<Pick<FinishedRuns, 'baseline'>> => {
    const baseline = await readCurrentSummary(before, options);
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
  if (out === undefined) return summarizeSeries(runs);
  return storeComparison(runs, createOutputDirectory(out, 'choose a new directory with --out'));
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
