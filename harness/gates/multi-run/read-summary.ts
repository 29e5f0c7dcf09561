/** Reads the summary of stored runs that the user names. */

import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { areCurrent } from '../../../domain/slo/definitions.ts';
import { MAX_RUNS } from '../../../domain/slo/run-counts.ts';
import { SUMMARY_FILE, type Summary } from '../../../domain/slo/summary.ts';
import { UserError } from '../../../util/errors.ts';
import { isDirectory, readText } from '../../app/execution/files.ts';
import { rejectSuiteDirectory } from '../../app/execution/suite-directory.ts';
import { MARKERS } from '../../run/store/store.ts';
import { storedChangeThreshold } from './output-files.ts';
import { parseSummary } from './parse-summary.ts';
import { storedContext } from './result-files.ts';
import type { FinishedRuns } from './series-summary.ts';
import { storedDecision } from './stored-decision.ts';
import type { StoredRunsOptions } from './stored-runs.ts';
import { hasAllHistories, recheckStoredRuns, withLogs } from './stored-runs.ts';

/** Reads a summary. If its values follow other definitions, they are computed again where the histories are there. */
export async function readCurrentSummary(path: string, options: StoredRunsOptions): Promise<Summary> {
  const summary = readSummary(path);
  const dir = basename(path) === SUMMARY_FILE ? dirname(path) : path;
  return (await remeasuredSummary(summary, dir, options)) ?? withLogs(summary, dir);
}

export function readSummary(path: string): Summary {
  const file = isDirectory(path) ? join(path, SUMMARY_FILE) : path;
  const hint = 'create runs with: hearsay nemesis --runs 10 --out DIR';
  if (!existsSync(path)) throw new UserError('the directory does not exist', path, hint);
  if (!existsSync(file)) {
    rejectSuiteDirectory(path);
    const problem = readdirSync(path).length === 0 ? 'the directory is empty' : 'the directory has no summary of runs';
    throw new UserError(problem, path, hint);
  }
  const summary = parseSummary(readText(file, 'the summary'), file);
  const { length } = summary.runs;
  if (length > 0 && length <= MAX_RUNS) return summary;
  throw new UserError(`a side needs 1 to ${MAX_RUNS} runs`, `${path} has ${length}`, 'repeat it with --runs 10');
}

/** Adds what else the result of a stored series or comparison depends on. */
export function storedSeries(dir: string, summary: Summary): FinishedRuns & { readonly dir: string } {
  const path = join(dir, MARKERS.baseline);
  const baseline = existsSync(path) ? readSummary(path) : undefined;
  const decision = baseline && storedDecision(dir, baseline, summary);
  return { ...storedContext(dir), dir, summary, baseline, decision, change: storedChangeThreshold(dir) };
}

/**
 * Brings the summary of another version of hearsay up to date, by judging its runs again from their histories. Returns
 * the summary of the runs in `dir` by today's definitions, and writes nothing. Returns undefined if the stored one
 * already follows them, or if any run cannot be judged again: values of two definitions must not be mixed.
 */
async function remeasuredSummary(
  stored: Summary,
  dir: string,
  options: StoredRunsOptions,
): Promise<Summary | undefined> {
  if (areCurrent(stored) || !hasAllHistories(dir)) return undefined;
  options.log?.(`${dir} is from another version of hearsay: computing its metrics again from the histories\n`);
  try {
    return (await recheckStoredRuns(dir, options)).summary();
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    options.log?.(`the metrics cannot be recomputed: ${error.message}\n`);
    return undefined;
  }
}
