/**
 * Estimates how often `test` would fail a proposed file, by drawing the runs of `init` and of `test` from pools of
 * runs.
 */
import type { Plan } from '../../../model/plan.ts';
import type { RunVerdict } from '../../../model/verdict.ts';
import { VARIANT_COUNT } from '../../../plan/variants.ts';
import { randomAt, streamKeyOf } from '../../../util/rng.ts';
import { evaluateProposed, propose } from './propose.ts';

/** Each pool is in the order of the runs' numbers. */
export interface Pools {
  readonly plan: Plan;
  readonly measured: readonly RunVerdict[];
  readonly tested: readonly RunVerdict[];
}

function byVariant(pool: readonly RunVerdict[], { variant }: Plan): RunVerdict[][] {
  const length = variant === undefined ? 1 : VARIANT_COUNT;
  return Array.from({ length }, (_, first) => pool.filter((_, run) => run % length === first));
}

/** Takes the variants in turn, and each at least once, as both commands do. Removes the runs that it draws. */
function draw(variants: readonly RunVerdict[][], count: number, key: number): RunVerdict[] {
  return Array.from({ length: Math.max(count, variants.length) }, (_, index) => {
    const left = variants[index % variants.length] ?? [];
    return left.splice(Math.floor(randomAt(key, index) * left.length), 1);
  }).flat();
}

/** Returns the SLOs that were not met, for each trial that has any. No run serves both commands of a trial. */
export function failedTrials(scenarios: readonly Pools[], trials: number, runs = 3): string[][] {
  return Array.from({ length: trials }, (_, trial) =>
    scenarios.flatMap(({ plan, measured, tested }, index) => {
      const seen = draw(byVariant(measured, plan), 10, streamKeyOf('init', trial, index));
      const fresh = draw(
        byVariant(tested, plan).map((pool) => pool.filter((run) => !seen.includes(run))),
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
