/** Finds the steps that cannot work, for a command that neither builds nor runs anything. */

import { type Obstacle, Refusal } from '../../../nemesis/contract/refusal.ts';
import { UserError } from '../../../util/errors.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import { planSupportedRuns } from '../../app/support/plan-supported-runs.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { StepError } from '../../plan/steps/requested-steps.ts';
import type { Scenario, Suite } from './suite.ts';

/** Rejects with a UserError. The subject may need the build, so a scenario whose subject does not load is left out. */
export async function checkSteps({ scenarios }: Suite): Promise<void> {
  for (const scenario of scenarios) {
    const error = scenario.options.steps && (await errorOf(scenario));
    if (error === undefined) continue;
    if (!(error instanceof StepError))
      error.message = `${scenario.source}: scenario ${scenario.name}: ${error.message}`;
    throw error;
  }
}

async function errorOf({ options, upgrade }: Scenario): Promise<UserError | undefined> {
  // Planning would need the running cluster.
  if (options.attach !== undefined) return undefined;
  try {
    const { subject, request } = await resolveOptions(options);
    for (const steps of Object.values(upgrade?.paths ?? { steps: options.steps }))
      await planSupportedRuns(subject, { ...request, planning: { ...request.planning, steps: parseSteps(steps) } }, 2);
    return undefined;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return error instanceof StepError || (error instanceof Refusal && error.obstacles.some(isOfSteps))
      ? error
      : undefined;
  }
}

const isOfSteps = ({ fault, given, isUnavailable }: Obstacle): boolean =>
  isUnavailable !== true && (fault !== undefined || /^(steps|until)/.test(given));
