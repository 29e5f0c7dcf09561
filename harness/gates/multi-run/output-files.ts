/** The files written beside the runs of `nemesis --runs`: a combined HTML report and a CSV of events. */

import { appendFileSync, existsSync, readdirSync, readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { eventsOf } from '../../../domain/facts/events.ts';
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import { SUMMARY_FILE, type Summary } from '../../../domain/slo/summary.ts';
import { loadCharts } from '../../../reports/chart.ts';
import { csvLine } from '../../../util/csv.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { FILES, MARKERS, writeAtomically } from '../../run/store/store.ts';
import { type RunsPage, runsPage } from './page.ts';

export const gateDirectories = (out: string) => ({
  before: join(out, 'before'),
  after: join(out, 'after'),
  comparison: join(out, 'comparison'),
});

const COLUMNS = ['run', 'seed', 'kind', 'channel', 'member', 'time_ms', 'duration_ms'];

/** Writes the CSV header. Each run is appended when it ends, so that no run stays in memory. */
export function beginEvents(path: string): void {
  writeAtomically(path, csvLine(COLUMNS));
}

/** Appends a run's lines, then calls `commit`. If either fails, the file is rolled back. */
export function appendEvents(path: string, lines: string, commit?: () => void): void {
  const { size } = statSync(path);
  try {
    appendFileSync(path, lines);
    commit?.();
  } catch (error) {
    truncateSync(path, size);
    throw asDiskFull(error, path) ?? error;
  }
}

export function eventLines(run: number, seed: string, context: CheckContext): string {
  let text = '';
  for (const { kind, channel, member, at, after } of eventsOf(context)) {
    const durationMs = after === undefined ? undefined : after / NS_PER_MS;
    text += csvLine([run, seed, kind, channel, member, at / NS_PER_MS, durationMs]);
  }
  return text;
}

/** Returns the names of the run directories by run number. Some may have been deleted. */
export function runDirectoriesIn(dir: string): ReadonlyMap<number, string> {
  const names = readdirSync(dir).filter((name) => /^run-\d+$/.test(name));
  return new Map(names.map((name) => [Number(name.slice(4)), name]));
}

/** A gate's comparison holds no runs. They are in the directory beside it that has the same summary. */
function sourceOf(dir: string, file: string, side: 'before' | 'after'): string | undefined {
  const source = gateDirectories('..')[side];
  const [own, other] = [join(dir, file), join(dir, source, SUMMARY_FILE)];
  const isCopy = existsSync(own) && existsSync(other) && readFileSync(own).equals(readFileSync(other));
  return isCopy ? source : undefined;
}

function reportsAt(dir: string, source: string, { runs }: Summary): (string | undefined)[] {
  const stored = runDirectoriesIn(join(dir, source));
  return runs.map((_, index) => {
    const run = stored.get(index + 1);
    const report = run && join(source, run, FILES.report);
    return report && existsSync(join(dir, report)) ? report : undefined;
  });
}

/** Returns the path of each run's report, relative to `dir`, or undefined where it is gone. */
export function runReportsIn(dir: string, summary: Summary): (string | undefined)[] {
  const source = runDirectoriesIn(dir).size > 0 ? undefined : sourceOf(dir, SUMMARY_FILE, 'after');
  return reportsAt(dir, source ?? '.', summary);
}

function baselineReportsIn(dir: string, baseline: Summary): (string | undefined)[] {
  const source = sourceOf(dir, MARKERS.baseline, 'before');
  return source === undefined ? [] : reportsAt(dir, source, baseline);
}

/** Writes the combined report and returns its path. */
export async function writeRunsPage(
  dir: string,
  summary: Summary,
  context?: Omit<RunsPage, 'summary' | 'reports' | 'baselineReports' | 'events'>,
): Promise<string> {
  const reports = runReportsIn(dir, summary);
  const baselineReports = context?.baseline && baselineReportsIn(dir, context.baseline);
  const events = existsSync(join(dir, MARKERS.events)) ? MARKERS.events : undefined;
  const path = join(dir, FILES.report);
  writeAtomically(path, runsPage({ ...context, summary, reports, baselineReports, events }, await loadCharts()));
  return path;
}

/** Stores the baseline and the `change` threshold, so that the report can be regenerated. */
export function storeBaseline(dir: string, baseline: Summary, change?: number): void {
  writeAtomically(join(dir, MARKERS.baseline), `${JSON.stringify(baseline, null, 1)}\n`);
  if (change !== undefined) writeAtomically(join(dir, MARKERS.change), `${change}\n`);
}

/** Returns the change threshold stored with the comparison, or undefined if the default was used. */
export function storedChangeThreshold(dir: string): number | undefined {
  const path = join(dir, MARKERS.change);
  const change = existsSync(path) ? Number(readFileSync(path, 'utf8')) : Number.NaN;
  return Number.isFinite(change) ? change : undefined;
}
