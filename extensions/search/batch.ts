/**
 * A batch of trials that run sequentially. The same task yields the same tally, whichever thread runs it and whenever.
 */

import type { Plan } from '../../domain/model/plan.ts';
import type { PlanCatalog } from '../../harness/plan/check-plan.ts';
import type { TrialDependencies } from '../../harness/run/analyzer.ts';
import type { Nemesis } from '../../nemesis/contract/nemesis.ts';
import { decideTrial, type FinishedTrial } from './decide-trial.ts';
import { generateTrial } from './generate/generate-trial.ts';
import type { TrialSpace } from './generate/trial-space.ts';
import { addTrial, emptyTally, type SearchTally } from './tally.ts';
import { claimCountsOf } from './tested-claims.ts';
import { type AnyTrialDependencies, runTrialOrUnknown } from './trial.ts';

export interface BatchTask {
  readonly space: TrialSpace;
  /** Seed of the search; trial i uses `seed-i`. */
  readonly seed: string;
  readonly trials: readonly number[];
  /** Stop at the first failure. */
  readonly first: boolean;
  /** Record each trial's metrics, for comparison with another search. */
  readonly measures?: boolean | undefined;
}

export interface BatchDependencies {
  readonly catalog: PlanCatalog;
  readonly nemeses: readonly Nemesis[];
  readonly deps: TrialDependencies;
}

export function trialSeed(seed: string, trial: number): string {
  return `${seed}-${trial}`;
}

export function runBatch(task: BatchTask, { catalog, nemeses, deps }: BatchDependencies): SearchTally {
  const { space, measures } = task;
  const run = (plan: Plan) =>
    decideTrial(plan, {
      catalog,
      deps: { ...deps, expect: space.expect },
      measures,
      ratePerSecond: space.ratePerSecond,
    });
  return runTrials(task, (seed) => generateTrial(space, seed, catalog, nemeses), deps, run);
}

/** `generate` returns the plan for a trial's seed, or undefined if there is none. */
export function runTrials(
  task: BatchTask,
  generate: (seed: string) => Plan | undefined,
  deps: AnyTrialDependencies,
  run = (plan: Plan): FinishedTrial => ({
    plan,
    result: runTrialOrUnknown(plan, { ...deps, expect: task.space.expect }, { measures: task.measures }),
  }),
): SearchTally {
  const tally = emptyTally();
  for (const trial of task.trials) {
    const generated = generate(trialSeed(task.seed, trial));
    if (generated === undefined) {
      tally.impossible++;
      continue;
    }
    const { plan, result } = run(generated);
    addTrial(tally, trial, plan, result, claimCountsOf(task.space, plan, deps.protocols, result.properties));
    if (task.first && tally.invalid > 0) break;
  }
  return tally;
}
