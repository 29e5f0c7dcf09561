import { expect, it } from 'vitest';
import { PLAN_CATALOG } from '../../../../harness/app/registry.testkit.ts';
import { NEMESES } from '../../../../nemesis/registry.ts';
import { DEFAULT_SPACE, generateTrial } from '../generate-trial.ts';

/** Counts how many of 100 generated plans have one long partition and no other fault. */
function countLongPartitions(protocol: string): number {
  const plans = Array.from({ length: 100 }, (_, seed) =>
    generateTrial({ ...DEFAULT_SPACE, protocols: [protocol] }, `long ${seed}`, PLAN_CATALOG, NEMESES),
  );
  return plans.filter((plan) => {
    const [fault, ...others] = plan?.faults ?? [];
    return fault?.type === 'partition' && others.length === 0 && fault.untilMs - fault.atMs >= 15_000;
  }).length;
}

it('some plans for membership protocols have only a partition, long enough for both sides to give up', () => {
  expect(countLongPartitions('consul')).toBeGreaterThan(5);
  expect(countLongPartitions('rumor')).toBeLessThan(3);
});
