/** Runs each path of an upgrade beside its control, and repeats the pair while a failure is undecided. */

import { join } from 'node:path';
import { identifyBuild } from '../../../app/subjects/build-identity.ts';
import { makeDirectories } from '../../../host/directories.ts';
import { InterruptedError } from '../../../model/errors.ts';
import type { Plan } from '../../../model/plan.ts';
import { singleSteps } from '../../../model/plans/steps.ts';
import { runLabel, scenarioLabel } from '../../../model/recorded/run-label.ts';
import { sumOf } from '../../../util/statistics.ts';
import { readLogs } from '../../multi-run/read-logs.ts';
import { runExperiment } from '../../runner/experiment.ts';
import { removeCiFiles } from '../../runner/kept-attempts.ts';
import type { ScenarioContext } from '../run-scenario.ts';
import { type PathRuns, pairsNeeded } from './blame.ts';
import { type PathRun, pathRunOf } from './path-run.ts';
import { isIntended, resultOfPath, runDirectory } from './phase-results.ts';
import type { PlannedPath, PlannedUpgrade } from './plan-paths.ts';
import { phasesOf, withSteps } from './policy.ts';
import type { PhaseResult, UpgradeResult } from './result.ts';

export async function runUpgrade(planned: PlannedUpgrade, context: ScenarioContext): Promise<UpgradeResult> {
  const pending = planned.paths.map(async (path) =>
    resultOfPath(path, await runPath(path, planned, context), planned.policy),
  );
  // No cluster may outlive an error of another path.
  await Promise.allSettled(pending);
  const results = await Promise.all(pending);
  const phases = results.flatMap((result) => result.phases);
  const notes = [...planned.notes, ...breakNotes(planned, phases), ...results.flatMap((result) => result.notes)];
  return { phases, pairs: sumOf(results.map(({ pairs }) => pairs)), notes: [...new Set(notes)] };
}

function breakNotes({ policy, from }: PlannedUpgrade, phases: readonly PhaseResult[]): string[] {
  const withStatus = (...wanted: readonly string[]) => [
    ...new Set(phases.flatMap(({ status, phase }) => (wanted.includes(status) ? phase : []))),
  ];
  const broken = withStatus('failed', 'excused');
  const idle = withStatus('passed').filter((phase) => isIntended(policy, { phase }) && !broken.includes(phase));
  const entry = `{ from: ${JSON.stringify(from)}, phase: [${broken.join(', ')}], reason: WHY }`;
  return [
    ...(withStatus('failed').length > 0 && from
      ? [`if this is intended, write upgradePolicy: { break: ${entry} }`]
      : []),
    ...idle.map((phase) => `the intended break did not occur in the phase ${phase}`),
  ];
}

function upToCheckpoint(plan: Plan, position: number): Plan {
  const { steps = [] } = plan;
  const last = singleSteps(steps).find(({ type }, index) => type === 'checkpoint' && index >= position);
  const cut = last ? withSteps(plan, steps.slice(0, steps.indexOf(last) + 1)) : plan;
  return phasesOf(cut).length > 0 ? cut : plan;
}

async function runPath(path: PlannedPath, { scenario, policy }: PlannedUpgrade, context: ScenarioContext) {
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
    measure: async (checked, arm, run): Promise<PathRun> => ({
      ...pathRunOf(checked),
      logs: await readLogs(arm.directoryOf(run), checked.plan, checked.verdict),
    }),
    // Both runs of a pair meet the same load, and a failure counts only if it recurs.
    isConclusive: () => true,
    onRound(results) {
      for (const { arm, result } of results) runs[arm.side].push(result);
    },
    moreRuns() {
      reach = Math.max(...runs.upgrade.map(({ stoppedAt }) => stoppedAt));
      const needed = pairsNeeded(runs, (failure) => isIntended(policy, failure));
      log(needed === undefined ? 'done' : `a failure is undecided; going on to ${needed} runs of each`);
      return needed;
    },
  });
  // A run can be invalid in a scenario that passes.
  for (const arm of arms) for (const index of runs[arm.side].keys()) removeCiFiles(arm.directoryOf(index + 1));
  if (ended !== 'all') throw new InterruptedError();
  return runs;
}
