import { expect, it } from 'vitest';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import { planOf } from '../test/e2e/scenario.testkit.ts';

it('never sends the only operation of a workload to a crashed member', () => {
  let duringCrash = 0;
  for (let seed = 0; seed < 20; seed++) {
    const options = { protocols: ['bracha'], nodes: 20, timeMs: 20_000 };
    const { operations, faults } = planOf(`${seed}`, { kill: 'majority' }, options);
    expect(operations).toHaveLength(1);
    for (const { atMs, member } of operations) {
      const down = faults.filter((fault) => fault.atMs <= atMs && atMs <= fault.untilMs).flatMap(targetsOf);
      if (down.length > 0) duringCrash++;
      expect(down).not.toContain(member);
    }
  }
  expect(duringCrash).toBeGreaterThan(5);
});
