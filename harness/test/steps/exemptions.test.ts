/** What a fault excuses in a whole simulated run, and what it does not. */
import { expect, it } from 'vitest';
import { swim } from '../../../impl/swim/swim.ts';
import { withLoadedBaseline } from '../../plan/idle-check.ts';
import { failuresOf, measureOnSim, propertyOf, runOnSim } from '../e2e/scenario.testkit.ts';
import { planOfSteps } from './steps.testkit.ts';

it('a member that left during a partition need not take back its suspicions', () => {
  const leave = { remove: 'one', keepRunning: true };
  const plan = planOfSteps([
    { partition: 'halves' },
    { sleep: '3s' },
    leave,
    { sleep: '2s' },
    'heal',
    { sleep: '20s' },
  ]);
  const { properties } = runOnSim(plan);
  expect(failuresOf(properties)).toEqual([]);
  expect(propertyOf(properties, 'refutation').verdict).toBe('valid');
});

it('a member with a bad link flaps and has healthy ones suspected, and one that crashes does neither', () => {
  const metricsOf = (fault: object) => measureOnSim(planOfSteps([{ ...fault, for: '30s' }, 'check'])).metrics;
  const bad = metricsOf({ loss: '80%', at: 'one' });
  expect(bad.flaps_per_member_hour).toBeGreaterThan(0);
  expect(bad.false_suspicions_per_member_hour).toBeGreaterThan(0);
  expect(metricsOf({ kill: 'one' })).toMatchObject({ flaps_per_member_hour: 0, false_suspicions_per_member_hour: 0 });
});

it('return-to-idle is checked after an hour of faults', () => {
  const plan = planOfSteps(
    [{ pause: 'one', for: '1s' }, { sleep: '5s' }, { pause: 'one', for: '1s' }, { sleep: '70m' }],
    {
      nodes: 2,
      ratePerSecond: 0.1,
    },
  );
  const { properties } = runOnSim(withLoadedBaseline(plan, [swim]), { traffic: true });
  expect(propertyOf(properties, 'return-to-idle').verdict).toBe('valid');
});
