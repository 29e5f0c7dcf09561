/** Runs each path of an upgrade beside its control, and repeats the pair while a failure is open. */

import { join } from 'node:path';
import { PHASES } from '../../../../domain/model/plans/upgrade-phases.ts';
import { runLabel, scenarioLabel } from '../../../../domain/model/recorded/run-label.ts';
import { exitCodeFor } from '../../../../domain/model/results/exit-code.ts';
import { RUNS } from '../../../../domain/slo/decision/levels.ts';
import { GATE_DEFAULTS } from '../../../../domain/slo/run-counts.ts';
import { InterruptedError, isMemberStartFailure, isStartFailure } from '../../../../util/errors.ts';
import { EXIT } from '../../../../util/exit-codes.ts';
import { sumOf } from '../../../../util/statistics.ts';
import { identifyBuild } from '../../../app/subjects/build-identity.ts';
import { makeDirectories } from '../../../host/directories.ts';
import { StoredTrackRuns } from '../../budget/stored-track-runs.ts';
import type { Track, Want } from '../../budget/track.ts';
import { readLogs } from '../../multi-run/read-logs.ts';
import { removeCiFiles } from '../../runner/kept-attempts.ts';
import { oldStartText, type ScenarioContext } from '../run-scenario.ts';
import { priorityOf } from './blame.ts';
import type { PathRun, PathRuns } from './failure.ts';
import { pathRunOf } from './path-run.ts';
import { CONTROL_FAILS, isExcused, isIntended, resultOfPath, runDirectory } from './phase-results.ts';
import type { PlannedPath, PlannedUpgrade } from './plan-paths.ts';
import { exitCodeOfUpgrade, type PhaseResult, type UpgradeResult } from './result.ts';

const MAX_PAIRS = GATE_DEFAULTS.budgetFactor * GATE_DEFAULTS.runs;

export async function runUpgrade(planned: PlannedUpgrade, context: ScenarioContext): Promise<UpgradeResult> {
  const paths = [];
  for (const path of planned.paths) paths.push(await openPath(path, planned, context));
  const whyEnded = await context.budget.join(
    planned.scenario.name,
    paths.flatMap(({ track }) => track ?? []),
  );
  const errors: Error[] = [];
  for (const { end } of paths) await end?.().catch((error) => errors.push(error));
  // Every cluster begins with the old build. With `upgradeTo`, that is the one under test.
  const isAccepted = context.allowRegression && planned.scenario.options.upgradeTo === undefined;
  const hasRun = paths.some(({ runs }) => runs.upgrade.length + runs.control.length > 0);
  if (isAccepted && !hasRun && errors.length > 0 && errors.every(isMemberStartFailure) && !context.signal.aborted)
    return { phases: [], pairs: 0, notes: errors.slice(0, 1).map(oldStartText) };
  const results = paths.map(({ result }) => result());
  const phases = results.flatMap((result) => result.phases);
  const hasFailed = errors.every(isStartFailure) && phases.some(({ status }) => status === 'failed');
  if (errors.length > 0 && !hasFailed) throw errors[0];
  if (context.signal.aborted && paths.length > 0) throw new InterruptedError();
  const isCutShort = whyEnded !== undefined && phases.some(({ isOpen }) => isOpen);
  const hints = [
    ...(isCutShort ? [whyEnded] : []),
    ...errors.map(({ message }) => message),
    ...planned.notes,
    ...breakNotes(planned, phases),
    ...adapterNotes(planned, phases),
  ];
  const notes = [...new Set([...hints, ...results.flatMap((result) => result.notes)])];
  const gaps = [...new Set(results.flatMap((result) => result.gaps ?? []))];
  return { phases, pairs: sumOf(results.map(({ pairs }) => pairs)), notes, gaps, hints };
}

function breakNotes({ policy, from }: PlannedUpgrade, phases: readonly PhaseResult[]): string[] {
  const namesOf = (some: readonly PhaseResult[]) => [...new Set(some.map(({ phase }) => phase))];
  const withStatus = (...wanted: readonly string[]) => namesOf(phases.filter(({ status }) => wanted.includes(status)));
  const isBroken = ({ status }: PhaseResult): boolean => status === 'failed' || status === 'excused';
  // The phases after a broken rollback get a path of their own.
  const cutOff = phases.filter(
    ({ path, status }, index) =>
      status === 'not tested' &&
      phases.slice(0, index).some((one) => one.path === path && isBroken(one) && PHASES[one.phase].version === 'new'),
  );
  const broken = namesOf(phases.filter((each) => isBroken(each) || cutOff.includes(each)));
  const idle = withStatus('passed').filter((phase) => isIntended(policy, { phase }) && !broken.includes(phase));
  const entry = `{ from: ${JSON.stringify(from)}, phase: [${broken.join(', ')}], reason: WHY }`;
  const needsEntry = withStatus('failed').length > 0 || cutOff.some(({ isOpen }) => isOpen);
  const lacksPass = withStatus('excused').length > 0 && withStatus('passed', 'failed').length === 0;
  return [
    ...(needsEntry && from ? [`if this is intended, write upgradePolicy: { break: ${entry} }`] : []),
    ...(lacksPass ? ['no phase passed; if this release allows no upgrade at all, test only the other scenarios'] : []),
    ...idle.map((phase) => `the intended break did not occur in the phase ${phase}`),
  ];
}

function adapterNotes({ hasTwoAdapters }: PlannedUpgrade, phases: readonly PhaseResult[]): string[] {
  const failsInControl = phases.some(({ reason }) => reason === CONTROL_FAILS);
  const note = 'each version has its own adapter, also in the control; keep a table that both need on globalThis';
  return hasTwoAdapters && failsInControl ? [note] : [];
}

async function openPath(path: PlannedPath, { scenario, policy, paths }: PlannedUpgrade, context: ScenarioContext) {
  const [{ name, arms: planned }, { allowRegression, budget, namedRuns }] = [path, context];
  const maxPairs = Math.max(MAX_PAIRS, namedRuns ?? 0);
  const failsOnFlaky = context.failOnFlaky === true || !scenario.acceptsOldFailures;
  const runs: Record<keyof PathRuns, PathRun[]> = { upgrade: [], control: [] };
  const result = (): UpgradeResult => resultOfPath(path, runs, policy, { failsOnFlaky, allowRegression });
  if (planned === undefined) return { runs, result };
  const armOf = async (side: keyof PathRuns) => {
    const { target, planOf } = planned[side];
    makeDirectories(join(context.dir, name, side));
    return {
      ...{ side, target, planOf, isControl: side === 'control' },
      build: (await identifyBuild(target.subject, planOf(1))).digest,
      directoryOf: (run: number) => join(context.dir, runDirectory(name, side, run)),
      labelOf: (run: number) => scenarioLabel(scenario.name, runLabel(run, `${name}, ${side}`)),
    };
  };
  const arms = { after: await armOf('upgrade'), before: await armOf('control') };
  const log = (line: string): void => context.log(`${name}: ${line}`);
  const logDetail = (line: string): void => (context.logDetail ?? context.log)(`${name}: ${line}`);
  logDetail(`the upgrade, and a control from the old build to itself, on ${arms.after.target.cluster}`);
  let state: { wants: Want[]; exitCode: number; reason?: string | undefined } = {
    wants: [],
    exitCode: exitCodeFor({ unknown: true }),
  };
  const trackRuns = new StoredTrackRuns<typeof arms.after, PathRun>({
    ...context,
    arms,
    log,
    logDetail,
    leastMs: arms.after.target.cluster === 'sim' ? 0 : arms.after.planOf(1).closing.healAtMs,
    measure: async (checked, arm, run) => ({
      ...pathRunOf(checked, scenario.sharedSlos),
      logs: await readLogs(arm.directoryOf(run), checked.plan, checked.verdict),
    }),
    // A failure counts only if it recurs.
    isConclusive: () => true,
    showsFailure: ({ failures }) => failures.length > 0,
    onResult(run, { side }, number) {
      runs[side].push(run);
      logDetail(`${side} ${number} has ended`);
      if (runs.upgrade.length === 0) return;
      const priority = priorityOf(runs, (failure) => isExcused(policy, failure, allowRegression), failsOnFlaky);
      // Most failures of a first upgrade are by design, and its control has them too.
      const pairs = Math.min(runs.upgrade.length, runs.control.length);
      const count =
        pairs === 0
          ? 1
          : Math.min(maxPairs, pairs + (priority === 'finding' && pairs === 1 ? 1 : RUNS.recurrences - 1));
      const wants = priority ? [{ priority, before: count, after: count, p: 0, question: 'a failure' }] : [];
      const now = result();
      const reason = now.phases.find(({ status }) => status === 'failed')?.reason;
      state = { wants, exitCode: exitCodeOfUpgrade(now), reason };
    },
  });
  const always: Want[] = [
    await trackRuns.resume(maxPairs),
    ...(budget.limit ? [{ priority: 'first' as const, before: 0, after: 1 }] : []),
    { priority: 'first', before: 1, after: 1 },
    namedRuns === undefined
      ? { priority: 'coverage', before: 0, after: budget.limit ? Math.ceil(RUNS.coverage / paths.length) : 1 }
      : { priority: 'measurement', before: namedRuns, after: namedRuns },
  ];
  const track: Track = {
    runs: trackRuns,
    wants: () => [...always, ...state.wants],
    hasFailed: () => state.wants.length === 0 && state.exitCode !== EXIT.ok && state.exitCode !== EXIT.unknown,
    whyFailed: () => (track.hasFailed() ? state.reason : undefined),
    missingRuns: () => (state.exitCode === EXIT.unknown ? 2 * RUNS.recurrences : 0),
  };
  const end = async (): Promise<void> => {
    const { error } = await trackRuns.end();
    // A run can be invalid in a scenario that passes.
    for (const arm of Object.values(arms))
      for (const index of runs[arm.side].keys()) removeCiFiles(arm.directoryOf(index + 1));
    if (error) throw error;
  };
  return { runs, result, track, end };
}
