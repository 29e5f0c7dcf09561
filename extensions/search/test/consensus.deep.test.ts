/** Stresses consensus with duelling proposers, whose ballots keep overtaking each other. */
import { expect, it } from 'vitest';
import { ANALYZER_DEPENDENCIES } from '../../../harness/app/registry.testkit.ts';
import { planOf, propertyOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { runTrial } from '../trial.ts';

it('stays safe while most runs force a choice between accepted values', () => {
  const setting = (key: string, text: string) => ({ protocol: 'consensus', key, text });
  let runsWithChoice = 0;
  for (let seed = 0; seed < 40; seed++) {
    const overrides = [setting('patienceMs', seed % 2 === 0 ? '25' : '50'), setting('fanout', '1')];
    const load = { nodes: 5, timeMs: 4000, ratePerSecond: 20, faultEveryMs: 400, faultForMs: 200 };
    const options = { protocols: ['consensus'], ...load, overrides };
    const { properties, coverage } = runTrial(
      planOf(`duel ${seed}`, { partition: 'majority' }, options),
      ANALYZER_DEPENDENCIES,
    );
    expect(propertyOf(properties, 'consensus-safety')).toMatchObject({ verdict: 'valid', violations: 0 });
    if (coverage.sometimes['consensus: highest-accepted-chosen'] !== undefined) runsWithChoice++;
  }
  expect(runsWithChoice).toBeGreaterThan(20);
});
