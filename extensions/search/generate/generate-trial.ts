/** Generates the plan of one trial (faults, their windows, load and settings) from the trial's seed alone. */

import type { Plan } from '../../../domain/model/plan.ts';
import { subjectSupport } from '../../../domain/model/support/subject-support.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { checkLoadSize, makePlan } from '../../../harness/plan/make-plan.ts';
import { generateRequest } from '../../../harness/plan/random-request.ts';
import type { Nemesis } from '../../../nemesis/contract/nemesis.ts';
import { needsOf } from '../../../nemesis/registry.ts';
import { withFixedSettings } from './fixed-settings.ts';
import { generatePlan, ifFeasible, isUsable } from './generator.ts';
import { programRequest } from './program-space.ts';
import { DEFAULT_TIME_MS, type Target } from './target.ts';
import type { TrialSpace } from './trial-space.ts';

/** The default search space. */
export const DEFAULT_SPACE = { nodes: [4, 9], timeMs: DEFAULT_TIME_MS, settings: 'drawn' } as const;

/**
 * Returns the space's smallest plan, which has no faults. Throws a UserError if there is none, or if the largest
 * exceeds the size limits.
 */
export function checkSpace(space: TrialSpace, catalog: PlanCatalog): Plan {
  const [[nodes], [timeMs], { protocols, ratePerSecond }] = [space.nodes, space.timeMs, space];
  const { firstNumber, workloads, overrides: ofProgram } = programRequest(space.program);
  const overrides = space.overrides ?? ofProgram;
  const request = generateRequest({
    seed: 'check',
    firstNumber,
    protocols,
    nemeses: [],
    nodes: [nodes, nodes],
    timeMs: [timeMs, timeMs],
  });
  const smallest = { ...request, workloads, overrides, ratePerSecond, faultEveryMs: undefined, faultForMs: undefined };
  checkLoadSize({ ...smallest, nodes: space.nodes[1], timeMs: space.timeMs[1] }, catalog);
  return makePlan({ ...smallest, profile: space.settings === 'production' ? 'default' : 'quick' }, catalog);
}

/** Returns what the generator needs to know about a search of protocols. */
export function targetOf(space: TrialSpace, given: PlanCatalog, nemeses: readonly Nemesis[]): Target {
  const { protocols, nodes, timeMs, ratePerSecond, faults: kinds, excludedFaults: excluded } = space;
  const catalog = withFixedSettings(given, space.settings === 'production', space.overrides);
  const subjects = catalog.protocols.filter(({ name }) => protocols.includes(name));
  const support = subjectSupport(subjects);
  const mayLeave = !subjects.some(({ cannotLeave }) => cannotLeave);
  return {
    space,
    catalog,
    subjects,
    protocols,
    nodes,
    timeMs,
    ratePerSecond,
    kinds,
    excluded,
    isSimulated: true,
    isUpgrade: space.upgradeTo !== undefined,
    profile: 'quick',
    overrides: [],
    deploys: space.deploys === true,
    nemeses: nemeses.filter(({ type }) => excluded?.includes(type) !== true),
    supports: (fault) =>
      needsOf({ id: '', ...fault }).every((need) => support(need) === undefined && (mayLeave || need !== 'leave')),
  };
}

/**
 * Generates a trial's plan. Undefined if it could not be checked, or if the sampled options are infeasible, such as
 * churn of less than one event.
 */
export function generateTrial(
  space: TrialSpace,
  seed: string,
  catalog: PlanCatalog,
  nemeses: readonly Nemesis[],
): Plan | undefined {
  return ifFeasible(() => {
    const target = targetOf(space, catalog, nemeses);
    const plan = generatePlan(target, seed);
    return isUsable(plan, target) ? plan : undefined;
  });
}
