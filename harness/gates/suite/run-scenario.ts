/** Runs one scenario into its directory, and writes its result. */
import { join } from 'node:path';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { UNKNOWN_RUNS } from '../../../domain/slo/slo-file.ts';
import { InterruptedError, UserError } from '../../../util/errors.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { repeatCommand } from '../../app/execution/artifacts.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { storeSummary } from '../../app/execution/run-summary.ts';
import { makeDirectories, removeFile } from '../../host/directories.ts';
import { restoredAfter } from '../../library/restored.ts';
import { FILES, writeAtomically } from '../../run/store/store.ts';
import { type Gate, runGate } from '../budget/run-gate.ts';
import { gateDirectories, storeBaseline, writeRunsPage } from '../multi-run/output-files.ts';
import { hasFailed, type SeriesArm } from '../multi-run/repeat-series.ts';
import { writeSeriesFiles } from '../multi-run/result-files.ts';
import type { SeriesSummary } from '../multi-run/series-summary.ts';
import { loadedSlos, type PlannedScenario } from './plan-scenario.ts';
import type { SuiteResult } from './suite.ts';

export interface RunPosition {
  readonly scenario: string;
  readonly run: number;
  /** `before` or `after`, in a gate. */
  readonly side?: string | undefined;
}

export interface ScenarioContext
  extends Pick<Gate, 'dir' | 'budget' | 'signal' | 'parallel' | 'allowRegression' | 'log' | 'logDetail'>,
    Pick<SuiteResult, 'notCompared'> {
  readonly failOnFlaky?: boolean | undefined;
  /** The value of `--runs`. */
  readonly namedRuns?: number | undefined;
  onRun(verdict: RunVerdict, position: RunPosition): void;
  /** Returns a listener for a run of a series. */
  progressOf?(scenario: string, run: number): RunTarget['onProgress'];
}

export interface RanScenario extends Awaited<ReturnType<typeof runGate>>, Pick<SuiteResult, 'notCompared'> {}

/** Why there is no comparison if the old build's cluster never starts. */
export const oldStartText = (error: Error): string =>
  `not compared: the old build does not start: ${(error instanceof UserError ? error.what : error.message).split('\n')[0]}`;

/** Resolves once the runs of all scenarios have ended. */
export async function runScenario(planned: PlannedScenario, context: ScenarioContext): Promise<RanScenario> {
  const { name, expect, acceptedLogs, acceptsOldFailures, scenariosInFile } = planned.scenario;
  let { notCompared } = context;
  const sides = await restoredAfter(planned.after.target.subject, () =>
    runGate({
      ...planned,
      ...context,
      ...{ scenario: name, expect, acceptedLogs, acceptsOldFailures, comparisons: scenariosInFile },
      failsOnFlaky: context.failOnFlaky,
      progressOf: (run) => context.progressOf?.(name, run),
      onRun: (verdict, run, arm) => context.onRun(verdict, { scenario: name, run, side: arm.name }),
      // It is treated like one that does not build.
      onControlFailure(error) {
        notCompared = oldStartText(error);
        context.log(`warning: ${notCompared}`);
      },
    }),
  );
  return { ...sides, notCompared };
}

/** For a scenario whose shared SLOs are meant for others. A later check of its runs must not ask for them either. */
export function dropIdleSlos({ series, target, dir, directoryOf }: SeriesArm): void {
  series.dropIdleSlos();
  const kept = loadedSlos(target.slo?.slos.filter(({ spec }) => spec === UNKNOWN_RUNS) ?? []);
  for (const path of series.runs.map((_, index) => join(directoryOf(index + 1), FILES.slo)))
    kept === undefined ? removeFile(path) : writeAtomically(path, kept.text);
  storeSummary(dir, series.summary());
}

/** Rejects with an InterruptedError or a UserError if the runs give no result. */
export async function writeScenario(
  { scenario: { name }, planned }: PlannedScenario,
  { before, after, notCompared }: RanScenario,
  { signal, allowRegression: acceptsRegressions, dir: parent }: ScenarioContext,
): Promise<SeriesSummary> {
  const summary = after.series.summary();
  const wanted = Math.max(...planned.map((want) => want.after));
  const interruptedOf = signal.aborted ? Math.max(wanted, summary.runs.length) : undefined;
  const dir = before === undefined ? after.dir : gateDirectories(parent).comparison;
  makeDirectories(dir);
  if (signal.aborted && before !== undefined) {
    const uncompared = await writeSeriesFiles({ name, dir, summary, mode: 'gate', interruptedOf });
    if (hasFailed(after)) return uncompared;
  }
  if (signal.aborted && (before !== undefined || summary.runs.length === 0)) throw new InterruptedError();
  if (summary.runs.length === 0)
    throw Object.assign(new Error(`no run ended in time, so ${summary.gate?.shortfall?.split('; ').at(-1)}`), {
      exitCode: exitCodeFor({ unknown: true }),
    });
  const report = join(dir, FILES.report);
  if (before === undefined) {
    const { cluster, subject, slo } = after.target;
    const replay = (runDir: string): string =>
      repeatCommand(runDir, cluster, subject) +
      (slo && summary.slos ? ` --slo ${shellQuote(join(runDir, FILES.slo))}` : '');
    const skipped = notCompared && { whyNotCompared: notCompared, acceptsRegressions };
    return writeSeriesFiles({ ...skipped, name, dir, summary, replay, interruptedOf, report });
  }
  const baseline = before.series.summary();
  if (baseline.runs.length > 0) await writeRunsPage(before.dir, baseline);
  await writeRunsPage(after.dir, summary);
  storeSummary(dir, summary);
  storeBaseline(dir, baseline);
  return writeSeriesFiles({ summary, baseline, name, dir, report, mode: 'gate', acceptsRegressions });
}
