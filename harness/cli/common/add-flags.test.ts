import { Command } from '@commander-js/extra-typings';
import { expect, test } from 'vitest';
import { FAULT_OPTIONS, faultsOf } from '../../app/options/fault-options.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { requestOf } from '../../test/e2e/scenario.testkit.ts';
import { addFlags } from './add-flags.ts';

function plannedFaults(...args: readonly string[]) {
  const faults = faultsOf(addFlags(new Command().exitOverride(), FAULT_OPTIONS).parse(args, { from: 'user' }).opts());
  return makePlan(requestOf('at', {}, { protocols: ['swim'], nodes: 4, faults }), PLAN_CATALOG).faults;
}

test('the at suffix restricts a fault to some members, or to their links with the others', () => {
  expect(plannedFaults('--loss', '10%,5 at n1,n2')).toMatchObject([
    {
      type: 'loss',
      probability: 0.1,
      burst: 5,
      links: [
        { from: ['n1', 'n2'], to: ['n3', 'n4'] },
        { from: ['n3', 'n4'], to: ['n1', 'n2'] },
      ],
    },
  ]);
  expect(plannedFaults('--cpu', '5% at n3')).toMatchObject([{ type: 'cpu', share: 0.05, targets: ['n3'] }]);
  expect(plannedFaults('--clock-skew', '1h at n3')).toMatchObject([{ skewMs: 3_600_000, targets: ['n3'] }]);
  expect(() => plannedFaults('--loss', '10% at leader')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: --loss names a member that does not exist (given: leader); members are n1 to n4; or write a count (2), a percentage (30%), names (n1,n3), a region, or one, minority, majority, all]`,
  );
  expect(() => plannedFaults('--partition', 'halves at n1')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: --partition is unknown (given: halves at n1); write one of halves, majority, one, ring, bridge, one-way, random, few, all, or names of members]`,
  );
});
