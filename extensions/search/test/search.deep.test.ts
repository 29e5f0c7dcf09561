/** The search finds mutants (hunt.testkit.ts), and a search trial gives the same verdicts as a full run. */
// @module-tag slow
import { expect, it } from 'vitest';
import { ANALYZER_DEPENDENCIES } from '../../../harness/app/registry.testkit.ts';
import { measureOnSim, randomPlan } from '../../../harness/test/e2e/scenario.testkit.ts';
import { runTrial } from '../trial.ts';
import { AGREEMENT_PROTOCOLS, testMutantSearch } from './hunt.testkit.ts';

testMutantSearch((protocol) => !AGREEMENT_PROTOCOLS.has(protocol));

it('a trial gives the same verdicts as a full run of the same plan', () => {
  for (const seed of ['whole 1', 'whole 2', 'whole 3', 'whole 4']) {
    const plan = randomPlan(seed);
    expect(runTrial(plan, ANALYZER_DEPENDENCIES).properties).toEqual(measureOnSim(plan).properties);
  }
});
