/** The files that tell the result of a series or a comparison. All of them agree with its exit code. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Measurements } from '../../../domain/model/results/measurements.ts';
import { outcomeJunit } from '../../../reports/junit.ts';
import { outcomeMetrics } from '../../../reports/open-metrics.ts';
import type { Outcome } from '../../../reports/summary/model.ts';
import { withHighestPeaks } from '../../../reports/summary/runs.ts';
import { UserError } from '../../../util/errors.ts';
import { readText } from '../../app/execution/files.ts';
import { removeFile } from '../../host/directories.ts';
import { FILES, MARKERS, writeAllAtomically } from '../../run/store/store.ts';
import { writeRunsPage } from './output-files.ts';
import {
  type FinishedRuns,
  outcomeOf,
  type SeriesContext,
  type SeriesSummary,
  seriesMarkdown,
  summarizeSeries,
} from './series-summary.ts';
import { storeDecision } from './stored-decision.ts';

const CONTEXT_TYPES: Readonly<Record<keyof SeriesContext, string>> = {
  name: 'string',
  mode: 'string',
  acceptsRegressions: 'boolean',
  whyNotCompared: 'string',
  interruptedOf: 'number',
};

/** Returns the texts by file name. */
export function resultFiles(outcome: Outcome, markdown: string, pooled?: Measurements): Record<string, string> {
  return {
    [FILES.junit]: outcomeJunit(outcome),
    [FILES.openMetrics]: outcomeMetrics(outcome, pooled),
    [FILES.markdown]: markdown,
  };
}

/** Writes junit.xml, metrics.prom and summary.md, and the page if `runs` has a path for it. */
export async function writeSeriesFiles(runs: FinishedRuns & { readonly dir: string }): Promise<SeriesSummary> {
  const { dir, summary, report } = runs;
  const series = summarizeSeries(runs);
  const context = JSON.stringify(runs, Object.keys(CONTEXT_TYPES), 1);
  const { compared } = series;
  if (compared !== undefined) storeDecision(dir, compared.comparison, compared.before, summary);
  if (report !== undefined) await writeRunsPage(dir, summary, { ...runs, decision: compared?.comparison });
  if (context === '{}') removeFile(join(dir, MARKERS.context));
  writeAllAtomically(dir, {
    ...(context !== '{}' && { [MARKERS.context]: `${context}\n` }),
    ...resultFiles(outcomeOf(series), seriesMarkdown(series), summary.totals && withHighestPeaks(summary.totals)),
  });
  return series;
}

export function storedContext(dir: string): SeriesContext {
  const path = join(dir, MARKERS.context);
  if (!existsSync(path)) return {};
  const text = readText(path, 'the context of the result');
  try {
    const stored = JSON.parse(text);
    const known = Object.entries(CONTEXT_TYPES).filter(([key]) => key in stored);
    if (known.every(([key, type]) => typeof stored[key] === type))
      return Object.fromEntries(known.map(([key]) => [key, stored[key]]));
  } catch {
    // Reported below.
  }
  throw new UserError('the context of the result is corrupt', path, 'delete this file, or repeat the command');
}
