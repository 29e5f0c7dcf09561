/** Runs each path of an upgrade beside its control, and repeats the pair while a failure is undecided. */

import { join } from 'node:path';
import { identifyBuild } from '../../../app/subjects/build-identity.ts';
import { makeDirectories } from '../../../host/directories.ts';
import { InterruptedError, isMemberStartFailure } from '../../../model/errors.ts';
import type { Plan } from '../../../model/plan.ts';
import { singleSteps } from '../../../model/plans/steps.ts';
import { PHASES } from '../../../model/plans/upgrade-phases.ts';
import { runLabel, scenarioLabel } from '../../../model/recorded/run-label.ts';
import { sumOf } from '../../../util/statistics.ts';
import { readLogs } from '../../multi-run/read-logs.ts';
import { runExperiment } from '../../runner/experiment.ts';
import { removeCiFiles } from '../../runner/kept-attempts.ts';
import { oldStartText, type ScenarioContext } from '../run-scenario.ts';
import { priorityOf } from './blame.ts';
import type { PathRun, PathRuns } from './failure.ts';
import { pathRunOf } from './path-run.ts';
import { CONTROL_FAILS, isExcused, isIntended, resultOfPath, runDirectory } from './phase-results.ts';
import type { PlannedPath, PlannedUpgrade } from './plan-paths.ts';
import { phasesOf, withSteps } from './policy.ts';
import type { PhaseResult, UpgradeResult } from './result.ts';

const MAX_PAIRS = 12;

export async function runUpgrade(planned: PlannedUpgrade, context: ScenarioContext): Promise<UpgradeResult> {
  let hasRun = false;
  const pending = planned.paths.map(async (path) =>
    resultOfPath(path, await runPath(path, planned, context, () => (hasRun = true)), planned.policy, {
      failsOnFlaky: !planned.scenario.acceptsOldFailures,
      allowRegression: context.allowRegression,
    }),
  );
  // No cluster may outlive an error of another path.
  const errors = (await Promise.allSettled(pending)).flatMap((each) => (each.status === 'rejected' ? each.reason : []));
  // Every cluster begins with the old build. With `upgradeTo`, that is the one under test.
  const isAccepted = context.allowRegression && planned.scenario.options.upgradeTo === undefined && !hasRun;
  if (isAccepted && errors.length > 0 && errors.every(isMemberStartFailure) && !context.signal?.aborted)
    return { phases: [], pairs: 0, notes: errors.slice(0, 1).map(oldStartText) };
  const results = await Promise.all(pending);
  const phases = results.flatMap((result) => result.phases);
  const notes = [
    ...planned.notes,
    ...breakNotes(planned, phases),
    ...adapterNotes(planned, phases),
    ...results.flatMap((result) => result.notes),
  ];
  return { phases, pairs: sumOf(results.map(({ pairs }) => pairs)), notes: [...new Set(notes)] };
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

function upToCheckpoint(plan: Plan, position: number): Plan {
  const { steps = [] } = plan;
  const last = singleSteps(steps).find(({ type }, index) => type === 'checkpoint' && index >= position);
  const cut = last ? withSteps(plan, steps.slice(0, steps.indexOf(last) + 1)) : plan;
  return phasesOf(cut).length > 0 ? cut : plan;
}

async function runPath(
  path: PlannedPath,
  { scenario, policy }: PlannedUpgrade,
  context: ScenarioContext,
  onRun: () => void,
) {
  const { name, arms: planned } = path;
  const runs: Record<keyof PathRuns, PathRun[]> = { upgrade: [], control: [] };
  if (planned === undefined) return runs;
  /** The furthest position at which an upgrade has ended. A further control need not go beyond that. */
  let reach = Infinity;
  const armOf = async (side: keyof PathRuns) => {
    const { target, planOf } = planned[side];
    makeDirectories(join(context.dir, name, side));
    return {
      side,
      isControl: side === 'control',
      target,
      planOf: (run: number) => (side === 'control' ? upToCheckpoint(planOf(run), reach) : planOf(run)),
      build: (await identifyBuild(target.subject, planOf(1))).digest,
      directoryOf: (run: number) => join(context.dir, runDirectory(name, side, run)),
      labelOf: (run: number) => scenarioLabel(scenario.name, runLabel(run, `${name}, ${side}`)),
    };
  };
  const arms = [await armOf('upgrade'), await armOf('control')];
  const log = (line: string): void => context.log(`${name}: ${line}`);
  log(`the upgrade, and a control from the old build to itself, on ${planned.upgrade.target.cluster}`);
  const ended = await runExperiment({
    ...context,
    arms,
    log,
    runs: 1,
    // A failure is confirmed by further runs, one after another, so these start first.
    runMs: Infinity,
    replacesOtherBuilds: true,
    async measure(checked, arm, run): Promise<PathRun> {
      onRun();
      return {
        ...pathRunOf(checked, scenario.sharedSlos),
        logs: await readLogs(arm.directoryOf(run), checked.plan, checked.verdict),
      };
    },
    // An error ends the path only after the other run of its pair, which shows whether the old build starts.
    onError(error) {
      throw error;
    },
    // Both runs of a pair meet the same load, and a failure counts only if it recurs.
    isConclusive: () => true,
    onRound(results) {
      for (const { arm, result } of results) runs[arm.side].push(result);
    },
    moreRuns() {
      reach = Math.max(...runs.upgrade.map(({ stoppedAt }) => stoppedAt));
      const priority = priorityOf(
        runs,
        (failure) => isExcused(policy, failure, context.allowRegression),
        !scenario.acceptsOldFailures,
      );
      const needed = priority === undefined || runs.upgrade.length >= MAX_PAIRS ? undefined : runs.upgrade.length + 1;
      log(needed === undefined ? 'done' : `a failure is undecided; going on to ${needed} runs of each`);
      return needed;
    },
  });
  // A run can be invalid in a scenario that passes.
  for (const arm of arms) for (const index of runs[arm.side].keys()) removeCiFiles(arm.directoryOf(index + 1));
  if (ended !== 'all') throw new InterruptedError();
  return runs;
}
