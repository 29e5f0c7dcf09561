/**
 * Estimates how often `test` would fail a proposed file, by drawing the runs of `init` and of `test` from pools of
 * runs.
 */
import type { Plan } from '../../../model/plan.ts';
import type { RunVerdict } from '../../../model/verdict.ts';
import { randomAt, streamKeyOf } from '../../../util/rng.ts';
import { evaluateProposed, propose } from './propose.ts';

export interface Pools {
  readonly plan: Plan;
  readonly measured: readonly RunVerdict[];
  readonly tested: readonly RunVerdict[];
}

function draw(pool: readonly RunVerdict[], count: number, key: number): RunVerdict[] {
  const left = [...pool];
  return Array.from({ length: count }, (_, index) =>
    left.splice(Math.floor(randomAt(key, index) * left.length), 1),
  ).flat();
}

/** Returns the SLOs that were not met, for each trial that has any. No run serves both commands of a trial. */
export function failedTrials(scenarios: readonly Pools[], trials: number, runs = 3): string[][] {
  return Array.from({ length: trials }, (_, trial) =>
    scenarios.flatMap(({ plan, measured, tested }, index) => {
      const seen = draw(measured, 10, streamKeyOf('init', trial, index));
      const fresh = draw(
        tested.filter((run) => !seen.includes(run)),
        runs,
        streamKeyOf('test', trial, index),
      );
      const results = evaluateProposed(propose(seen, plan).slos, fresh, plan);
      return results.flatMap((slo) =>
        slo.met || slo.runs === 0 ? [] : `${plan.faults[0]?.type ?? 'steady'} ${slo.metric} ${slo.status}`,
      );
    }),
  ).filter((failed) => failed.length > 0);
}
