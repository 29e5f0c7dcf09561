import { describe, expect, it } from 'vitest';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { planOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { hasLink, withFaults } from '../shrink/smaller-plan.ts';
import { withLinkSubsets } from './link-subsets.ts';

const PLAN = planOf('links', { loss: '0.4', delay: '30ms', partition: 'halves', kill: 'one' }, { timeMs: 20_000 });

function faultOf(plan: typeof PLAN, type: PlannedFault['type']): PlannedFault {
  const fault = plan.faults.find((one) => one.type === type);
  if (fault === undefined) throw new Error(`no ${type} is planned`);
  return fault;
}

describe('link faults on a subset of links', () => {
  const plans = Array.from({ length: 60 }, (_, seed) => withLinkSubsets(PLAN, `${seed}`));

  it('narrows some faults, in every shape, and leaves the rest of the plan unchanged', () => {
    const shapes = new Set<string>();
    for (const plan of plans) {
      checkPlan(JSON.parse(JSON.stringify(plan)), PLAN_CATALOG, 'plan');
      for (const type of ['partition', 'kill'] as const) expect(faultOf(plan, type)).toEqual(faultOf(PLAN, type));
      for (const type of ['loss', 'delay'] as const) {
        const fault = faultOf(plan, type);
        const links = 'links' in fault ? (fault.links ?? 'all') : 'all';
        expect({ ...fault, links: 'all' }).toEqual(faultOf(PLAN, type));
        if (links === 'all') shapes.add('all');
        else {
          expect(links.every(hasLink)).toBe(true);
          shapes.add(`${links.length} of ${links.map(({ from, to }) => `${from.length > 1}-${to.length > 1}`).join()}`);
        }
      }
      expect({ ...plan, faults: [] }).toEqual({ ...PLAN, faults: [] });
    }
    expect([...shapes]).toEqual(
      expect.arrayContaining([
        'all',
        '1 of false-true',
        '1 of true-false',
        '1 of true-true',
        '2 of true-true,true-true',
      ]),
    );
  });

  it('depends only on the seed and the fault itself, not on other faults', () => {
    expect(withLinkSubsets(PLAN, '7')).toEqual(plans[7]);
    const alone = withFaults(PLAN, [faultOf(PLAN, 'delay')]);
    for (const seed of ['1', '2', '3', '4']) {
      expect(faultOf(withLinkSubsets(alone, seed), 'delay')).toEqual(faultOf(withLinkSubsets(PLAN, seed), 'delay'));
    }
  });
});
