import { expect, it } from 'vitest';
import { antiEntropy } from '../../../impl/anti-entropy/anti-entropy.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { failuresOf, planOf, propertyOf, runOnSim } from '../e2e/scenario.testkit.ts';
import { BUGS } from './protocols.bugs.testkit.ts';
import { testSeededBugs } from './seeded-bug.testkit.ts';

testSeededBugs(BUGS);

// Not in the list: without a claim, `answered` is reported only when it fails, so the control has no valid result.
it('answered: is unknown if a protocol that does not claim it never responds to reads', () => {
  const plan = planOf('unanswered', {}, { protocols: ['anti-entropy'], nodes: 3, timeMs: 8000 });
  const flawed: AnyProtocol = {
    ...antiEntropy,
    handle(state, event, ctx) {
      if (event.type !== 'operation' || event.f !== 'read') antiEntropy.handle(state, event, ctx);
    },
  };
  const { properties } = runOnSim(plan, { swap: { 'anti-entropy': flawed } });
  expect(propertyOf(properties, 'answered').verdict).toBe('unknown');
  expect(failuresOf(runOnSim(plan).properties)).toEqual([]);
});
