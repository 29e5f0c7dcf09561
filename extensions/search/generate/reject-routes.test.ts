import { expect, it } from 'vitest';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { generateTrial } from './generate-trial.ts';

/** Counts the plans with reject routes, which none of `NEMESES` plans. */
function rejecting(protocol: string, excludedFaults?: readonly string[]): number {
  const space = {
    protocols: [protocol],
    nodes: [3, 4],
    timeMs: [5000, 9000],
    settings: 'quick',
    excludedFaults,
  } as const;
  const plans = Array.from({ length: 60 }, (_, trial) => generateTrial(space, `t-${trial}`, PLAN_CATALOG, NEMESES));
  return plans.filter((plan) => plan?.faults.some(({ type }) => type === 'reject-routes')).length;
}

it('adds reject routes to some plans of a Go service, unless they are excluded', () => {
  expect(rejecting('memberlist')).toBeGreaterThan(0);
  expect([rejecting('memberlist', ['reject-routes']), rejecting('swim')]).toEqual([0, 0]);
});
