/** The generator's entry for systems, and the adaptation of a finding's plan to other settings. */

import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { addedBy, isCrash, type PlannedFault, SEARCHED_NEMESES } from '../../../nemesis/registry.ts';
import { generatePlan } from '../generate/generator.ts';
import type { DeploymentChoice } from '../generate/planned-deployments.ts';
import { MAX_PHASE_MS, MIN_PHASE_MS, planner } from '../generate/strategies/final-crash.ts';
import type { PlanChoices, Target } from '../generate/target.ts';
import { OF_REAL_PROCESSES } from '../generate/weighted-faults.ts';

export interface SystemSpace extends DeploymentChoice, PlanChoices {
  /** In the simulator: the space from which this one is derived. */
  readonly trials?: Target['space'];
}

/** The shortest fault phase in the simulator. */
const MIN_SIMULATED_PHASE_MS = 3000;

/**
 * Returns the default range of the fault phase in the simulator: up to the detection bound, of which a typical
 * detection needs a part.
 */
export function simulatedPhaseMs(space: SystemSpace, catalog: PlanCatalog): readonly [number, number] {
  const { planOf, boundsOf } = planner(space.system, space, catalog);
  const { detectionMs = MIN_PHASE_MS } = boundsOf(planOf('phase', space.nodes[0], MIN_PHASE_MS));
  const maxMs = Math.round(Math.min(MAX_PHASE_MS, Math.max(2 * MIN_SIMULATED_PHASE_MS, detectionMs)));
  return [Math.round(maxMs / 2), maxMs];
}

/** Returns what the generator needs to know about a search of a system. */
export function systemTarget(
  { system, trials = {}, isSimulated = false, ...choices }: SystemSpace,
  catalog: PlanCatalog,
): Target {
  const nemeses = (isSimulated ? SEARCHED_NEMESES : OF_REAL_PROCESSES).filter(
    ({ type }) => choices.excluded?.includes(type) !== true,
  );
  return {
    ...choices,
    subjects: [system],
    protocols: [system.name],
    catalog,
    isSimulated,
    space: trials,
    nemeses,
    deploys: true,
  };
}

/** Generates a plan. The same space and seed yield the same plan. */
export const generateSystemPlan = (space: SystemSpace, seed: string, catalog: PlanCatalog): Plan =>
  generatePlan(systemTarget(space, catalog), seed);

/** Faults up to this long, such as quick restarts, do not depend on the system's timeouts and are not stretched. */
const MAX_UNSCALED_MS = 1000;

/**
 * Adapts a plan generated for short timeouts to the settings of `space`, scaling fault times and durations by the ratio
 * of the detection bounds. Undefined if the settings are the same.
 */
export function rescalePlan(space: SystemSpace, plan: Plan, catalog: PlanCatalog): Plan | undefined {
  const { planOf, boundsOf, planWith } = planner(space.system, space, catalog);
  const { healAtMs } = plan.closing;
  const faultFree = planOf(plan.seed, plan.members.length - addedBy(plan.faults).size, MIN_PHASE_MS);
  if (canonicalJson(faultFree.channels[0]?.settings ?? null) === canonicalJson(plan.channels[0]?.settings ?? null))
    return undefined;
  const { detectionMs: targetBoundMs = 1 } = boundsOf(faultFree);
  const { detectionMs: originalBoundMs = 1 } = boundsOf({ ...plan, faults: [] });
  const stretched = (ms: number): number => Math.round(ms * Math.max(1, targetBoundMs / originalBoundMs));
  const crash = plan.faults.findLast((fault) => isCrash(fault) && fault.untilMs === healAtMs);
  const crashMs = stretched(crash?.atMs ?? healAtMs);
  const faults = plan.faults.map((fault): PlannedFault => {
    const atMs = stretched(fault.atMs);
    const durationMs = fault.untilMs - fault.atMs;
    const isUnscaled = durationMs <= MAX_UNSCALED_MS || fault.type === 'operator';
    const untilMs = atMs + (isUnscaled ? durationMs : stretched(durationMs));
    return { ...fault, atMs, untilMs: fault.untilMs === healAtMs ? Math.max(crashMs, atMs + 1) : untilMs };
  });
  return planWith(faultFree, faults, crashMs);
}
