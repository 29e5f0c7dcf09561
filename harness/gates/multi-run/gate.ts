/**
 * A paired gate: two builds run the same seeds side by side, until their comparison is decided or the budget is spent.
 */

import { randomUUID } from 'node:crypto';
import { planForSlos } from '../../app/execution/execute.ts';
import type { OutputDirectory } from '../../app/execution/files.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import { generateSeed } from '../../app/options/parse-options.ts';
import type { PlannedRuns } from '../../app/options/plan-from-options.ts';
import type { RunRequest } from '../../app/options/run-request.ts';
import type { Subject } from '../../app/subjects/subject.ts';
import { planSupportedRuns } from '../../app/support/plan-supported-runs.ts';
import { makeDirectories } from '../../host/directories.ts';
import { nominalTimes } from '../../model/plan.ts';
import { DEFAULT_PRIMARY } from '../../slo/recoveries/compare-recoveries.ts';
import type { Pairing, Summary } from '../../slo/summary.ts';
import { createNextLook, invalidRuns, type LookRules } from './next-look.ts';
import { DECISIVE_RUNS, oldFailures, risingPairs } from './old-failures.ts';
import { gateDirectories, writeRunsPage } from './output-files.ts';
import { runSeries, type SeriesExperiment, type SeriesRequest, seriesArm } from './repeat-series.ts';
import { writeSeriesFiles } from './result-files.ts';

export interface GateSide {
  readonly subject: Subject;
  readonly request: RunRequest;
}

/**
 * Plans both sides with one seed. Default lengths and fault times follow the timers, so both get those of the slower
 * side.
 */
export async function planSides(before: GateSide, after: GateSide, runs: number): Promise<[PlannedRuns, PlannedRuns]> {
  const planBoth = async (shared: RunRequest['planning']): Promise<[PlannedRuns, PlannedRuns]> => {
    const plan = ({ subject, request: { planning, backend } }: GateSide) =>
      planSupportedRuns(subject, { planning: { ...planning, ...shared }, backend }, runs);
    const newer = await plan(after);
    return [await plan(before), newer];
  };
  const { planning } = after.request;
  if (planning.plan !== undefined) return planBoth({});
  const seed = planning.seed ?? generateSeed();
  const own = await planBoth({ seed });
  const windowMs = runs < 2 ? undefined : Math.max(...own.map(({ timerWindowMs = 0 }) => timerWindowMs));
  const baselineTime = Math.max(...own.map(({ first }) => nominalTimes(first).healAtMs));
  return planBoth({ seed, baselineTime, faultShift: planning.faultShift ?? windowMs });
}

export interface Gate
  extends LookRules,
    Pick<SeriesExperiment, 'runs' | 'parallel' | 'runMs' | 'host' | 'signal' | 'onRun' | 'log'> {
  readonly before: Pick<SeriesRequest, 'target' | 'planOf' | 'scenario'>;
  /** Only this side is held to SLOs. */
  readonly after: Pick<SeriesRequest, 'target' | 'planOf' | 'scenario' | 'acceptedLogs'>;
  /** Applies to both sides, so that their expected failures can be compared. */
  readonly expect?: SeriesRequest['expect'];
  /** A violation that some runs of the old build have too becomes an expected failure. */
  readonly acceptsOldFailures?: boolean | undefined;
  readonly maxRuns: number;
  readonly minRuns?: Pairing['minRuns'];
  readonly comparisons?: Pairing['comparisons'];
  readonly isRepeated?: Pairing['isRepeated'];
  readonly primary?: Pairing['primary'];
  readonly output: OutputDirectory;
  /** No further pair starts once the new build has violated a property. By default, the look is completed. */
  readonly stopsAtViolation?: boolean | undefined;
  onMoreRuns(runs: number): void;
}

/** A few pairs show whether the old build has the violation too. */
const MIN_PAIRS = 3;

/**
 * Runs both sides into their directories, from which `compare` gives the result. Resolves to undefined if interrupted.
 */
export async function runGate(
  gate: Gate,
): Promise<{ readonly baseline: Summary; readonly summary: Summary } | undefined> {
  const { runs, minRuns, maxRuns, comparisons, isRepeated, primary = DEFAULT_PRIMARY, output } = gate;
  const dirs = gateDirectories(output.path);
  const shared = {
    runs,
    expect: gate.expect,
    pairing: { id: randomUUID(), runs, minRuns, maxRuns, comparisons, isRepeated, primary },
  };
  // SLOs can add probes and reads to a plan, and both sides need the same load.
  const planOf = (run: number) => planForSlos(gate.before.planOf(run), gate.after.target.slo);
  const before = await seriesArm({
    ...gate.before,
    ...shared,
    planOf,
    name: 'before',
    dir: dirs.before,
    isControl: true,
  });
  const after = await seriesArm({ ...gate.after, ...shared, name: 'after', dir: dirs.after });
  removeResults(dirs.comparison);
  // More runs cannot take a violation back, unless they may show it in the old build.
  const hasViolation = (): boolean => invalidRuns(after.series).length >= (gate.acceptsOldFailures ? DECISIVE_RUNS : 1);
  const onRun: Gate['onRun'] = (verdict, run, arm) => {
    if (gate.acceptsOldFailures && arm === after && !hasViolation()) {
      const accepted = oldFailures(before.series.verdicts, after.series.verdicts);
      for (const { series } of [before, after]) series.expectAlso(accepted);
    }
    gate.onRun(verdict, run, arm);
  };
  const isDecided = (): boolean =>
    gate.stopsAtViolation === true && after.series.runs.length >= MIN_PAIRS && hasViolation();
  const nextLook = createNextLook(shared.pairing, gate, gate.log);
  const moreRuns = (): number | undefined => {
    if (hasViolation()) return undefined;
    const rising = gate.acceptsOldFailures ? risingPairs(before.series.verdicts, after.series.verdicts) : [];
    const next = nextLook(before.series.interimSummary(), after.series.interimSummary(), rising);
    if (next !== undefined) gate.onMoreRuns(next);
    return next;
  };
  const ended = await runSeries({
    ...gate,
    runs: Math.min(runs, minRuns ?? runs),
    arms: [before, after],
    moreRuns,
    onRun,
    isDecided,
  });
  const summary = after.series.summary();
  if (ended !== 'all') {
    makeDirectories(dirs.comparison);
    const interruptedOf = summary.runs.length < runs ? runs : maxRuns;
    await writeSeriesFiles({ dir: dirs.comparison, summary, mode: 'gate', interruptedOf });
    return undefined;
  }
  const baseline = before.series.summary();
  await writeRunsPage(before.dir, baseline);
  await writeRunsPage(after.dir, summary);
  return { baseline, summary };
}
