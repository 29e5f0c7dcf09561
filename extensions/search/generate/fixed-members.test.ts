import { expect, test } from 'vitest';
import { createRegistry } from '../../../harness/app/registry.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { NEMESES, processEndOf } from '../../../nemesis/registry.ts';
import { DEFAULT_SPACE, generateTrial } from './generate-trial.ts';

const { catalog } = createRegistry();

/** What 80 trials do to their members. */
function changesIn(declared: { readonly hasFixedMembers?: true }): string[] {
  const own = { ...catalog, protocols: catalog.protocols.map((protocol) => ({ ...protocol, ...declared })) };
  const space = { ...DEFAULT_SPACE, protocols: ['swim'], deploys: true } as const;
  const plans = Array.from({ length: 80 }, (_, trial) => generateTrial(space, `t-${trial}`, own, NEMESES) ?? []).flat();
  expect(plans.length).toBeGreaterThan(50);
  for (const plan of plans) checkPlan(plan, own, 'plan');
  const changes = plans
    .flatMap(({ faults }) => faults)
    .flatMap((fault) =>
      ['add', 'remove', 'leave'].includes(fault.type) ? fault.type : (processEndOf(fault)?.back ?? []),
    );
  return [...new Set(changes)].sort();
}

test('a search neither wipes, adds nor removes fixed members, but still crashes them', () => {
  expect(changesIn({})).toEqual(['add', 'leave', 'never', 'remove', 'with-state', 'without-state']);
  expect(changesIn({ hasFixedMembers: true })).toEqual(['never', 'with-state']);
});
