import { expect, it } from 'vitest';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../../../harness/plan/check-plan.ts';
import { protocols } from '../../../../impl/registry.ts';
import { runTrial } from '../../trial.ts';
import { DEFAULT_SPACE, targetOf } from '../generate-trial.ts';
import { drawOf } from '../generator.ts';
import { shiftingPartitions } from './shifting-partitions.ts';

it('leaves ballots incomplete, so that a proposer sees several accepted values and must pick the highest', () => {
  const target = targetOf({ ...DEFAULT_SPACE, protocols: ['consensus'] }, PLAN_CATALOG, []);
  const plans = Array.from(
    { length: 12 },
    (_, i) => shiftingPartitions.plan(target, drawOf(`groups-${i}`)) ?? [],
  ).flat();
  for (const plan of plans) checkPlan(plan, PLAN_CATALOG, 'the plan');
  const reaching = plans.filter((plan) => {
    const { coverage, properties } = runTrial(plan, { ...ANALYZER_DEPENDENCIES, protocols });
    expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
    return coverage.sometimes['consensus: highest-accepted-chosen'] !== undefined;
  });
  // Only 1 in 300 ordinary plans reaches this condition.
  expect(reaching.length).toBeGreaterThan(6);
});
