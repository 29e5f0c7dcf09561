/** Test support: generates random plans until one makes a mutant violate a property. */

import type { Plan } from '../../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import type { TrialDependencies } from '../../../harness/run/analyzer.ts';
import { mutantProtocol } from '../../../harness/test/e2e/mutant-protocol.testkit.ts';
import type { Mutant } from '../../../harness/test/e2e/mutants.testkit.ts';
import { protocols } from '../../../impl/registry.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { DEFAULT_SPACE, generateTrial } from '../generate/generate-trial.ts';
import { violatedBy } from '../shrink/oracle.testkit.ts';
import { withSwaps } from '../swaps.testkit.ts';

export interface MutantFinding {
  readonly plan: Plan;
  readonly property: string;
  /** Trial dependencies, with the mutant in place of its protocol. */
  readonly deps: TrialDependencies;
  /** Number of plans generated, including this one. */
  readonly trials: number;
}

/**
 * Returns the first of up to `maxTrials` random plans that exposes the mutant. The same seed generates the same plans.
 */
export async function findBug(
  { name, of }: Mutant,
  seed: string,
  maxTrials: number,
): Promise<MutantFinding | undefined> {
  const deps = { ...ANALYZER_DEPENDENCIES, protocols: withSwaps(protocols, { [of]: await mutantProtocol(name) }) };
  const space = { ...DEFAULT_SPACE, protocols: [of] };
  for (let trial = 0; trial < maxTrials; trial++) {
    const plan = generateTrial(space, `${seed}-${trial}`, PLAN_CATALOG, NEMESES);
    const [property] = plan === undefined ? [] : violatedBy(plan, deps, PLAN_CATALOG);
    if (plan !== undefined && property !== undefined) return { plan, property, deps, trials: trial + 1 };
  }
  return undefined;
}
