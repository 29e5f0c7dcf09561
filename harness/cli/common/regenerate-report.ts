/** `hearsay check --write` for a directory of several runs. */

import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { areCurrent } from '../../../domain/slo/definitions.ts';
import { caveatsOf, SUMMARY_FILE, type Summary } from '../../../domain/slo/summary.ts';
import { isDirectory } from '../../app/execution/files.ts';
import { storeSummary } from '../../app/execution/run-summary.ts';
import { recheckStoredRun, type StoredRunOptions } from '../../app/execution/stored-run.ts';
import { appendEvents, beginEvents, eventLines, runDirectoriesIn } from '../../gates/multi-run/output-files.ts';
import { readSummary, storedSeries } from '../../gates/multi-run/read-summary.ts';
import { writeSeriesFiles } from '../../gates/multi-run/result-files.ts';
import type { SeriesSummary } from '../../gates/multi-run/series-summary.ts';
import { hasAllHistories, recheckStoredRuns } from '../../gates/multi-run/stored-runs.ts';
import { removeFile } from '../../host/directories.ts';
import { FILES, MARKERS } from '../../run/store/store.ts';

type RecheckOptions = Omit<StoredRunOptions, 'write' | 'slo'>;

/** Whether the directory contains several runs or a comparison, rather than a single run. */
export function isMultiRunDir(dir: string): boolean {
  const has = (file: string): boolean => existsSync(join(dir, file));
  return isDirectory(dir) && has(SUMMARY_FILE) && !has(FILES.plan) && !has(FILES.history);
}

/** Regenerates the result files, and the events table from the histories if it is missing. */
export async function regenerateRunsReport(dir: string, options: RecheckOptions): Promise<SeriesSummary> {
  const stored = readSummary(dir);
  const isComplete = existsSync(join(dir, MARKERS.events));
  const summary = await withCurrentValues(dir, isComplete ? stored : await recheckRuns(dir, stored, options), options);
  return writeSeriesFiles({ ...storedSeries(dir, summary), report: join(dir, FILES.report) });
}

/**
 * Evaluates `dir` against another SLO file, and stores its summary. If it holds several runs, also rewrites each of
 * them.
 */
export async function storeOtherSlos(dir: string, slo: string, options: RecheckOptions): Promise<void> {
  // First, because it refuses an invalid file or an incomplete directory before anything is written.
  const summary = (await recheckStoredRuns(dir, { ...options, slo, log: () => undefined })).summary();
  for (const [number, name] of runDirectoriesIn(dir)) {
    if (number <= summary.runs.length)
      await recheckStoredRun(join(dir, name), { ...options, slo, write: true, log: () => undefined });
  }
  storeSummary(dir, summary);
}

/**
 * Replaces a summary whose metrics follow other definitions. If histories are missing, it keeps the summary and says
 * so.
 */
async function withCurrentValues(dir: string, summary: Summary, options: RecheckOptions): Promise<Summary> {
  if (areCurrent(summary)) return summary;
  if (!hasAllHistories(dir)) {
    options.log?.(
      `${dir} has no histories, so its metrics and SLOs keep the definitions of hearsay ${summary.hearsay}\n`,
    );
    return summary;
  }
  const current = (await recheckStoredRuns(dir, options)).summary();
  storeSummary(dir, current);
  return current;
}

/** Re-checks the runs that are still stored and updates the summary. Also writes the events table. */
async function recheckRuns(dir: string, summary: Summary, options: RecheckOptions): Promise<Summary> {
  const runs = [...summary.runs];
  const stored = [...runDirectoriesIn(dir)].filter(([number]) => number <= runs.length).sort(([a], [b]) => a - b);
  if (stored.length === 0) return summary;
  const events = join(dir, MARKERS.events);
  const tempFile = `${events}.new`;
  beginEvents(tempFile);
  try {
    for (const [number, name] of stored) {
      const run = runs[number - 1];
      if (run === undefined) continue;
      const onChecked: StoredRunOptions['onChecked'] = (context) =>
        appendEvents(tempFile, eventLines(number, run.seed, context));
      const checkOptions = { ...options, write: false, slo: undefined, onChecked };
      const { verdict } = await recheckStoredRun(join(dir, name), checkOptions);
      runs[number - 1] = { ...run, verdict: verdict.verdict, exitCode: verdict.exitCode, ...caveatsOf(verdict) };
    }
    renameSync(tempFile, events);
  } finally {
    removeFile(tempFile);
  }
  const updated = { ...summary, runs };
  storeSummary(dir, updated);
  return updated;
}
