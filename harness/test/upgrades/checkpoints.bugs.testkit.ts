/** Stores whose members agree with each other, and have the wrong data. */
import { expect } from 'vitest';
import { antiEntropy } from '../../../impl/anti-entropy/anti-entropy.ts';
import type { AnyProtocol, Data } from '../../../impl/protocol.ts';
import { propertyOf, runOnSim } from '../e2e/scenario.testkit.ts';
import type { SeededBug } from '../seeded-bugs/seeded-bug.testkit.ts';
import { planOfSteps } from '../steps/steps.testkit.ts';

const restoring = (isKept: (record: Data) => boolean): AnyProtocol => ({
  ...antiEntropy,
  handle: (state, event, ctx) =>
    antiEntropy.handle(
      state,
      event.type === 'start' ? { ...event, restored: event.restored?.filter(isKept) } : event,
      ctx,
    ),
});

const STEPS = ['checkpoint', 'checkpoint', { restart: 'all' }, 'checkpoint'];

const lossAtRestart = (flaw: string, flawed: AnyProtocol, count: string): SeededBug => ({
  flaw,
  violates: ['checkpoints'],
  run(isFlawed) {
    const plan = planOfSteps(STEPS, { nodes: 3, protocols: [antiEntropy.name] });
    const { properties } = runOnSim(plan, { swap: isFlawed ? { [antiEntropy.name]: flawed } : {} });
    if (isFlawed)
      expect(propertyOf(properties, 'checkpoints').witness?.summary).toContain(`returned ${count} earlier writes`);
    return properties;
  },
});

// Two checkpoints write 12 keys each, and the second deletes 3.
export const BUGS: readonly SeededBug[] = [
  lossAtRestart(
    'a store that ignores its file',
    restoring(() => false),
    '0 of 21',
  ),
  lossAtRestart(
    'a store that ignores the tombstones in its file',
    restoring((record) => !JSON.stringify(record).includes('null')),
    '21 of 24',
  ),
];
