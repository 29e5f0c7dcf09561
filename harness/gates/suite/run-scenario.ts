/** Runs one scenario into its directory, as a series or as a paired gate. */

import { join } from 'node:path';
import { repeatCommand } from '../../app/execution/artifacts.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { storeSummary } from '../../app/execution/run-summary.ts';
import { makeDirectories } from '../../host/directories.ts';
import { restoredAfter } from '../../library/restored.ts';
import { InterruptedError, UserError } from '../../model/errors.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import { FILES } from '../../run/store/store.ts';
import { plural } from '../../util/format.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import { runGate } from '../multi-run/gate.ts';
import { gateDirectories, storeBaseline } from '../multi-run/output-files.ts';
import { runSeries, type SeriesExperiment, seriesArm } from '../multi-run/repeat-series.ts';
import { writeSeriesFiles } from '../multi-run/result-files.ts';
import type { SeriesSummary } from '../multi-run/series-summary.ts';
import { createSloRuns } from '../multi-run/slo-runs.ts';
import { isControlStartFailure } from '../runner/experiment.ts';
import type { PlannedScenario } from './plan-scenario.ts';
import type { SuiteResult } from './suite.ts';

export interface RunPosition {
  readonly scenario: string;
  readonly run: number;
  readonly runs: number;
  /** `before` or `after`, in a gate. */
  readonly side?: string | undefined;
}

export interface ScenarioContext
  extends Pick<SeriesExperiment, 'host' | 'runMs' | 'signal' | 'parallel' | 'log'>,
    Pick<SuiteResult, 'notCompared'> {
  readonly dir: string;
  readonly allowRegression?: boolean | undefined;
  onRun(verdict: RunVerdict, position: RunPosition): void;
  /** Returns a listener for a run of a series. */
  progressOf?(scenario: string, run: number): RunTarget['onProgress'];
}

export function runScenario(planned: PlannedScenario, shared: ScenarioContext): Promise<SeriesSummary> {
  const { before, after, isRepeated } = planned;
  const isLong = isRepeated && after.target.cluster !== 'sim';
  const context = { ...shared, runMs: isLong ? after.planOf(1).closing.healAtMs : 0 };
  return restoredAfter(after.target.subject, () =>
    before === undefined ? runAlone(planned, context) : runAgainstIfItStarts(before, planned, context),
  );
}

/** Why there is no comparison if the old build's cluster never starts. */
export const oldStartText = (error: Error): string =>
  `not compared: the old build does not start: ${(error instanceof UserError ? error.what : error.message).split('\n')[0]}`;

/** An old build that never starts is treated like one that does not build. */
async function runAgainstIfItStarts(
  before: NonNullable<PlannedScenario['before']>,
  planned: PlannedScenario,
  context: ScenarioContext,
): Promise<SeriesSummary> {
  let hasPair = false;
  const onRun: ScenarioContext['onRun'] = (verdict, position) => {
    hasPair = true;
    context.onRun(verdict, position);
  };
  try {
    return await runAgainst(before, planned, { ...context, onRun });
  } catch (error) {
    if (hasPair || !isControlStartFailure(error) || context.signal?.aborted) throw error;
    const notCompared = oldStartText(error);
    context.log(`warning: ${notCompared}`);
    // The new build's finished runs are there, and still count.
    return runAlone(planned, { ...context, notCompared, dir: gateDirectories(context.dir).after });
  }
}

async function runAlone(
  { scenario, after, sloBudget, ...planned }: PlannedScenario,
  context: ScenarioContext,
): Promise<SeriesSummary> {
  const { name, expect, acceptedLogs } = scenario;
  const { dir, log } = context;
  let { runs } = planned;
  const arm = await seriesArm({ ...after, scenario: name, expect, acceptedLogs, dir, runs });
  const onRun = (verdict: RunVerdict, run: number): void => context.onRun(verdict, { scenario: name, run, runs });
  const progressOf = (run: number) => context.progressOf?.(name, run);
  const sloRuns = createSloRuns(sloBudget, log);
  const moreRuns = (): number | undefined => {
    const more = sloRuns(arm.series.interimSummary());
    if (more !== undefined) log(`an SLO is undecided after ${plural(runs, 'run')}; going on to ${more}`);
    runs = more ?? runs;
    return more;
  };
  await runSeries({ ...context, arms: [{ ...arm, progressOf }], runs, onRun, moreRuns });
  const summary = arm.series.summary();
  if (summary.runs.length === 0) throw new InterruptedError();
  const { cluster, subject, slo } = after.target;
  const replay = (runDir: string): string =>
    repeatCommand(runDir, cluster, subject) + (slo ? ` --slo ${shellQuote(join(runDir, FILES.slo))}` : '');
  const interruptedOf = summary.runs.length < runs ? runs : undefined;
  const skipped = context.notCompared && {
    whyNotCompared: context.notCompared,
    acceptsRegressions: context.allowRegression,
  };
  return writeSeriesFiles({ ...skipped, name, dir, summary, replay, interruptedOf, report: join(dir, FILES.report) });
}

async function runAgainst(
  before: NonNullable<PlannedScenario['before']>,
  {
    scenario: { name, expect, acceptedLogs, acceptsOldFailures, scenariosInFile, primary },
    after,
    ...design
  }: PlannedScenario,
  context: ScenarioContext,
): Promise<SeriesSummary> {
  const { runs, minRuns, maxRuns, stopsAtViolation, followUp, isRepeated, sloBudget } = design;
  let total = minRuns ?? runs;
  const sides = await runGate({
    ...context,
    expect,
    acceptsOldFailures,
    runs,
    minRuns,
    maxRuns,
    stopsAtViolation,
    isRepeated,
    sloBudget,
    primary,
    ...(followUp && { followUp }),
    comparisons: scenariosInFile,
    before: { ...before, scenario: name },
    after: { ...after, scenario: name, acceptedLogs },
    output: { path: context.dir, discard: () => undefined },
    onRun: (verdict, run, arm) => context.onRun(verdict, { scenario: name, run, runs: total, side: arm.name }),
    onMoreRuns(more) {
      context.log(`undecided after ${plural(total, 'run')} of each build; going on to ${more}`);
      total = more;
    },
  });
  if (sides === undefined) throw new InterruptedError();
  const dir = gateDirectories(context.dir).comparison;
  makeDirectories(dir);
  storeSummary(dir, sides.summary);
  storeBaseline(dir, sides.baseline);
  const report = join(dir, FILES.report);
  return writeSeriesFiles({ ...sides, name, dir, report, mode: 'gate', acceptsRegressions: context.allowRegression });
}
