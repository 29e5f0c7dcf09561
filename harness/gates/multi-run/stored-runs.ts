/**
 * Judges a directory of stored runs again. Every value is computed from the histories; stored verdicts are never read.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import { areCurrentLogs } from '../../../domain/model/recorded/run-logs.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { SUMMARY_FILE, type Summary } from '../../../domain/slo/summary.ts';
import { attempt } from '../../../util/attempt.ts';
import { UserError } from '../../../util/errors.ts';
import { plural } from '../../../util/format.ts';
import { isDirectory, readText } from '../../app/execution/files.ts';
import { recordedOn } from '../../app/execution/run-summary.ts';
import { recheckStoredRun, type StoredRunOptions } from '../../app/execution/stored-run.ts';
import { readSlo } from '../../app/options/read-slo.ts';
import { readHistory } from '../../run/store/history-file.ts';
import { FILES } from '../../run/store/store.ts';
import { runDirectoriesIn } from './output-files.ts';
import { parseSummary } from './parse-summary.ts';
import { readLogs } from './read-logs.ts';
import { RunSeries } from './run-series.ts';

export interface StoredRunsOptions extends Partial<Omit<StoredRunOptions, 'write' | 'onChecked'>> {
  readonly onRun?: (verdict: RunVerdict, run: number, runs: number) => void;
}

const isRun = (dir: string): boolean => [FILES.plan, FILES.history].every((file) => existsSync(join(dir, file)));

export function storedSummary(dir: string): Summary | undefined {
  const path = join(dir, SUMMARY_FILE);
  return existsSync(path) ? parseSummary(readText(path, 'the summary'), path) : undefined;
}

/**
 * Returns the directory of each run, or undefined for one that is gone. The summary does not list a run that was
 * interrupted.
 */
function runsIn(dir: string): (string | undefined)[] {
  if (!isDirectory(dir)) return [];
  if (isRun(dir)) return [dir];
  const names = runDirectoriesIn(dir);
  const numbers = storedSummary(dir)?.runs.map((_, index) => index + 1) ?? [];
  return numbers.map((number) => {
    const name = names.get(number);
    return name !== undefined && isRun(join(dir, name)) ? join(dir, name) : undefined;
  });
}

function recordedIn(run: string): Summary['recorded'] {
  let recorded: Summary['recorded'];
  const visit: Parameters<typeof readHistory>[1] = (line) => {
    if (line.type === 'environment') recorded = recordedOn(line.cluster, line);
  };
  readHistory(join(run, FILES.history), visit, { partial: true });
  return recorded;
}

/** Whether `dir` is a run or a directory of runs, and still has the plan and the history of each. */
export function hasAllHistories(dir: string): boolean {
  const runs = runsIn(dir);
  return runs.length > 0 && !runs.includes(undefined);
}

/**
 * Rechecks each run in `dir`, or `dir` itself if it is one run, and writes nothing. All runs are held to one SLO file:
 * `options.slo`, or that of the first run. Throws a UserError unless `hasAllHistories`, because the runs that are gone
 * may be the ones that failed.
 */
export async function recheckStoredRuns(dir: string, options: StoredRunsOptions = {}): Promise<RunSeries> {
  const all = runsIn(dir);
  const runs = all.filter((run) => run !== undefined);
  const [first] = runs;
  if (first === undefined || runs.length < all.length) {
    const what = `the plan or the history of ${all.length - runs.length} of ${plural(all.length, 'run')} is missing`;
    throw new UserError(what, dir, 'pass a single run, or repeat the runs with hearsay nemesis --runs');
  }
  const { onRun, log = () => undefined, ...given } = options;
  const ownSlo = join(first, FILES.slo);
  const slo = options.slo ?? (existsSync(ownSlo) ? ownSlo : null);
  const recheck = (run: string) => recheckStoredRun(run, { partial: false, ...given, slo, write: false });
  const { plan, verdict, subject } = await recheck(first);
  const series = new RunSeries({
    pairing: storedSummary(dir)?.pairing,
    recorded: storedSummary(dir)?.recorded ?? recordedIn(first),
    expect: storedSummary(dir)?.expectations,
    acceptedLogs: storedSummary(dir)?.acceptedLogs,
    gate: storedSummary(dir)?.gate,
    plan,
    cluster: verdict.cluster,
    version: storedSummary(dir)?.subject.version ?? verdict.product,
    build: storedSummary(dir)?.build,
    slos: (await readSlo(slo ?? undefined, plan, log, subject))?.slos,
  });
  series.discarded.push(...(storedSummary(dir)?.discarded ?? []));
  const stored = storedSummary(dir)?.runs;
  for (const [index, run] of runs.entries()) {
    const checked = index === 0 ? { plan, verdict } : await recheck(run);
    const kept = stored?.[index]?.logs;
    const logs = areCurrentLogs(kept) ? kept : ((await readLogs(run, checked.plan, checked.verdict)) ?? kept);
    const counted = series.add(checked.verdict, logs);
    onRun?.(counted, series.runs.length, runs.length);
  }
  return series;
}

/** Adds the log messages that a summary lacks, where its runs still have their logs. */
export async function withLogs(summary: Summary, dir: string): Promise<Summary> {
  const runs = [...summary.runs];
  if (runs.every(({ logs }) => areCurrentLogs(logs))) return summary;
  for (const [index, path] of runsIn(dir).entries()) {
    const run = runs[index];
    if (run === undefined || path === undefined || !isDirectory(join(path, 'members'))) continue;
    const plan = attempt((): Plan => JSON.parse(readText(join(path, FILES.plan), 'the plan')));
    // A comparison needs only the summary, so a damaged run costs it no more than the logs.
    runs[index] = { ...run, logs: (plan && (await readLogs(path, plan, run).catch(() => undefined))) ?? run.logs };
  }
  return { ...summary, runs };
}
