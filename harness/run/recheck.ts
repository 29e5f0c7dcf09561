/** Rechecks a stored history, and regenerates its report. */

import { join } from 'node:path';
import type { CheckContext } from '../../domain/facts/checker.ts';
import { hasData } from '../../domain/facts/recovery/guarantees.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { executedPlan, hasOpenDecisions, isDecision } from '../../domain/model/plans/executed-plan.ts';
import type { RunAttachments } from '../../domain/model/recorded/run-attachments.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { UserError } from '../../util/errors.ts';
import { historyMigration, stepMigration } from '../migrations/history.ts';
import { type AnalyzerDependencies, createAnalyzer } from './analyzer.ts';
import { type ArtifactWriters, guardDraft, verdictOf } from './run-and-store.ts';
import { type ReadHistoryOptions, readHistory } from './store/history-file.ts';
import { FILES, writeResults } from './store/store.ts';

export interface ReanalysisOptions extends ReadHistoryOptions {
  /** Loads the run's plan. A callback, so that its operations need not stay in memory while the history is read. */
  loadPlan(): Promise<{ readonly plan: Plan; readonly text: string }>;
  readonly runDirectory: string;
  readonly deps: AnalyzerDependencies;
  /** Returns the report and SLO hooks for the loaded plan. */
  store(plan: Plan): Promise<ArtifactWriters>;
  /** Loads the measurements stored next to the history. Called only if the report is regenerated. */
  loadAttachments(): Promise<RunAttachments>;
  /** Regenerates the report and the verdict next to the history. */
  readonly write: boolean;
  /** Receives the checkers' context, with the state derived from the history. */
  readonly onChecked?: ((context: CheckContext) => void) | undefined;
}

/** Rechecks a stored history. Rejects with a UserError if it cannot be read. */
export async function recheck(options: ReanalysisOptions): Promise<RunVerdict> {
  const { runDirectory } = options;
  const path = join(runDirectory, FILES.history);
  const { analyzer, slosOf, report, migrate } = prepareRecheck(
    options,
    clusterOf(path, options),
    await loadRun(options),
  );
  const attachments = options.write ? await options.loadAttachments() : {};
  const { plan, cluster, channels } = analyzer.context;
  const migrateStep = stepMigration(
    new Map(channels.map((one) => [one.name, hasData(analyzer.context, one) ? 'data' : 'views'])),
  );
  const roster = new Set(plan.members.map((member) => member.name));
  let interrupted = false;
  const take = (line: HistoryLine): void => {
    checkMember(line, roster, path);
    analyzer.line(line);
    report?.draft.line(line);
    if (line.type === 'end') interrupted = line.outcome === 'interrupted';
  };
  const visit = (line: HistoryLine): void =>
    line.type === 'step' ? migrateStep(line).forEach(take) : take(migrate(line));
  const historyHash = readHistory(path, visit, options);
  const analysis = analyzer.end();
  const slos = slosOf(analysis);
  const verdict = verdictOf(plan.seed, cluster, runDirectory, historyHash, analysis, slos, interrupted);
  if (report !== undefined) {
    const rendered = await report.draft.end({ plan: report.plan, verdict, context: analyzer.context, attachments });
    writeResults(runDirectory, report.plan, { verdict, ...rendered });
  }
  options.onChecked?.(analyzer.context);
  return verdict;
}

type LoadedRun = {
  readonly plan: Plan;
  readonly store: ArtifactWriters;
  readonly migrate: (line: HistoryLine) => HistoryLine;
};

async function loadRun(options: ReanalysisOptions): Promise<LoadedRun> {
  const { plan: planned, text } = await options.loadPlan();
  const plan = hasOpenDecisions(planned) ? executedPlan(planned, decisionsIn(options)) : planned;
  return { plan, store: await options.store(plan), migrate: historyMigration(text) };
}

function decisionsIn(options: ReanalysisOptions): HistoryLine[] {
  const found: HistoryLine[] = [];
  const collect = (line: HistoryLine): void => void (isDecision(line) && found.push(line));
  readHistory(join(options.runDirectory, FILES.history), collect, options);
  return found;
}

/** Does all the work that needs the full plan. Afterwards only the report, if any, retains the plan. */
function prepareRecheck(options: ReanalysisOptions, cluster: string, { plan, store, migrate }: LoadedRun) {
  const analyzer = createAnalyzer(plan, cluster, options.deps);
  const draft = options.write ? guardDraft(store.createReport(plan, analyzer.context.facts)) : undefined;
  return { analyzer, slosOf: store.prepareSlos(plan), report: draft && { draft, plan }, migrate };
}

/**
 * Throws a UserError if a line names a member that is not in the plan, which means that plan and history are from
 * different runs.
 */
function checkMember(line: HistoryLine, roster: ReadonlySet<string>, path: string): void {
  const { member } = line as { readonly member?: string };
  if (member === undefined || roster.has(member) || line.type === 'foreign') return;
  const hint = 'use plan.json and history.jsonl from the same run';
  throw new UserError(`${path} names a member that is not in the plan`, member, hint);
}

/** Reads the backend's name from the history's header. The analyzer needs it before the first line. */
function clusterOf(path: string, options: ReadHistoryOptions): string {
  let cluster: string | undefined;
  const found = new Error('found');
  const stopAtFirstLine = (line: HistoryLine): never => {
    if (line.type === 'environment') cluster = String(line.cluster);
    throw found;
  };
  try {
    readHistory(path, stopAtFirstLine, options);
  } catch (error) {
    if (error !== found) throw error;
  }
  return cluster ?? 'unknown';
}
