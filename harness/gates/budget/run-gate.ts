/** Runs one scenario within a budget: the new build alone, or beside the old one. */
import { randomUUID } from 'node:crypto';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { RUNS } from '../../../domain/slo/decision/levels.ts';
import { primaryTitle } from '../../../domain/slo/decision/primary.ts';
import { verdictExpecting } from '../../../domain/slo/expectations.ts';
import type { Pairing } from '../../../domain/slo/summary.ts';
import { planForSlos } from '../../app/execution/execute.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { storeSummary } from '../../app/execution/run-summary.ts';
import { gateDirectories } from '../multi-run/output-files.ts';
import {
  addRun,
  beginSeries,
  hasFailed,
  type SeriesArm,
  type SeriesRequest,
  seriesArm,
  seriesRules,
} from '../multi-run/repeat-series.ts';
import type { Arm } from '../runner/arm.ts';
import { unexpectedIn } from './judge-failures.ts';
import { type Plans, RepeatedPlans } from './repeated-plans.ts';
import { type ScenarioRules, ScenarioTrack } from './scenario-track.ts';
import { StoredTrackRuns, type TrackExperiment } from './stored-track-runs.ts';

export interface GateArm extends Plans {
  readonly target: RunTarget;
}

export interface Gate
  extends Omit<ScenarioRules, 'hasTimeForSlos' | 'expect' | 'isDeterministic'>,
    Pick<Pairing, 'runs' | 'comparisons' | 'primary' | 'about'>,
    Pick<SeriesRequest, 'scenario' | 'expect' | 'acceptedLogs'>,
    Pick<Arm, 'progressOf'>,
    Pick<
      TrackExperiment<SeriesArm, unknown>,
      'budget' | 'signal' | 'parallel' | 'output' | 'log' | 'logDetail' | 'onControlFailure'
    > {
  readonly dir: string;
  readonly before?: GateArm | undefined;
  /** Only this side is held to SLOs. */
  readonly after: GateArm;
  readonly skipsConfidence?: boolean | undefined;
  /** No run starts for an SLO this long after the first one was wanted. */
  readonly sloBudgetMs?: number | undefined;
  onRun(verdict: RunVerdict, run: number, arm: SeriesArm): void;
}

export function pairingOf(
  {
    runs,
    maxRuns,
    planned,
    comparisons,
    primary,
    about,
  }: Pick<Gate, 'runs' | 'maxRuns' | 'planned' | 'comparisons' | 'primary' | 'about'>,
  hasTimeLimit: boolean,
): Pairing {
  const oldRuns = Math.max(...planned.map(({ before }) => before));
  // Within a time limit, a scenario that is about no metric needs only a control.
  const isControlled = hasTimeLimit && planned.some(({ priority }) => priority === 'coverage');
  const minRuns = isControlled ? 1 : Math.max(RUNS.toPass, hasTimeLimit ? 0 : oldRuns);
  return { id: randomUUID(), runs, minRuns, maxRuns, comparisons, primary, about };
}

/** Resolves once the runs of all scenarios of the budget have ended, also after an interruption. */
export async function runGate(
  gate: Gate,
): Promise<{ readonly before: SeriesArm | undefined; readonly after: SeriesArm }> {
  const { dir, budget, runs, maxRuns, planned, scenario, expect } = gate;
  const dirs = gateDirectories(dir);
  const pairing = gate.before && pairingOf(gate, budget.limit !== undefined);
  const repeats = new RepeatedPlans(dir, gate.after);
  const shared = { runs, scenario, expect, pairing };
  const old = gate.before;
  let before =
    old &&
    (await seriesArm({
      ...shared,
      target: old.target,
      // SLOs can add probes and reads to a plan, and both sides need the same load.
      planOf: (run) => planForSlos(repeats.planOf(old, run), gate.after.target.slo),
      ...{ name: 'before', dir: dirs.before, isControl: true },
    }));
  const after = await seriesArm({
    ...shared,
    target: gate.after.target,
    planOf: (run) => repeats.planOf(gate.after, run),
    acceptedLogs: gate.acceptedLogs,
    progressOf: (run) => (old ? undefined : gate.progressOf?.(run)),
    ...(old ? { name: 'after', dir: dirs.after } : { dir }),
    gate: {
      ...(gate.skipsConfidence && { skipsConfidence: true }),
      ...(gate.failsOnFlaky && { failsOnFlaky: true }),
      ...(repeats.runs.length > 0 && { selected: repeats.runs }),
    },
  });
  const arms = before ? [before, after] : [after];
  if (before) removeResults(dirs.comparison);
  beginSeries(arms, gate.output);
  const isSimulated = after.target.cluster === 'sim';
  const trackRuns = new StoredTrackRuns({
    ...gate,
    ...seriesRules(arms, budget.evidence.oldFailures),
    arms: { before, after },
    leastMs: isSimulated ? 0 : gate.after.planOf(1).closing.healAtMs,
    onStart(run, model) {
      if (model !== undefined) repeats.choose(run, model);
      if (repeats.runs.length > 0) after.series.record({ selected: repeats.runs });
    },
    onResult(result, arm, run) {
      const counted = addRun(arm, result);
      // A violation that is accepted for the time being must not be shown as one that the file expects.
      const isViolated = unexpectedIn(result.verdict, expect ?? []).length > 0;
      gate.onRun(isViolated ? verdictExpecting(result.verdict, expect) : counted, run, arm);
    },
    ...(gate.onControlFailure && {
      onControlFailure(error) {
        before = undefined;
        track.dropControl();
        gate.onControlFailure?.(error);
      },
    }),
  });
  let sloDeadlineMs: number | undefined;
  const hasTimeForSlos = (): boolean => {
    sloDeadlineMs ??= performance.now() + (gate.sloBudgetMs ?? Infinity);
    return performance.now() < sloDeadlineMs;
  };
  const stored = await trackRuns.resume(Math.max(maxRuns, gate.maxSloRuns));
  const question = gate.about?.map(primaryTitle).join(' and ') || undefined;
  const rules = {
    ...gate,
    planned: [stored, ...planned.map((want) => (want.priority === 'coverage' ? want : { ...want, question }))],
    expect: expect ?? [],
    hasTimeForSlos,
    maxSpareRuns: budget.limit === undefined ? 2 * runs : undefined,
    isDeterministic: isSimulated,
  };
  const track: ScenarioTrack = new ScenarioTrack(
    { before: before?.series, after: after.series },
    rules,
    trackRuns,
    budget.evidence,
  );
  const whyEnded = await budget.join(scenario ?? '', [track]);
  const { cutOff, isOverdue, error } = await trackRuns.end();
  if (gate.signal.aborted) {
    // The stored summary must not pass a violation off as expected because it was still being repeated.
    track.conclude(undefined);
    if (after.series.runs.length > 0) storeSummary(after.dir, after.series.interimSummary());
    return { before, after };
  }
  const isSloLate = sloDeadlineMs !== undefined && !hasTimeForSlos() && track.missingRuns() > 0;
  if (isSloLate && gate.sloBudgetMs)
    gate.log('an SLO needs more runs than there was time for; raise sloBudget in hearsay.yaml');
  track.conclude(whyEnded, isOverdue);
  if (error && !track.hasFailed() && !hasFailed(after)) throw error;
  if (error) gate.log(`warning: ${error.message}`);
  if (cutOff.before + cutOff.after > 0) after.series.record({ cutOff: cutOff.before + cutOff.after });
  for (const arm of before ? [before, after] : [after]) storeSummary(arm.dir, arm.series.summary());
  return { before, after };
}
