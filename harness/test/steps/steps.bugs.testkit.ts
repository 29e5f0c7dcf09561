/** Protocols that fail to recover from a fault, although a later step would repair them. */
import { expect } from 'vitest';
import { antiEntropy } from '../../../impl/anti-entropy/anti-entropy.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { swim } from '../../../impl/swim/swim.ts';
import { propertyOf, runOnSim } from '../e2e/scenario.testkit.ts';
import type { SeededBug } from '../seeded-bugs/seeded-bug.testkit.ts';
import { planOfSteps } from './steps.testkit.ts';

/** The third pause makes a process ignore all messages. */
function deafAfterPauses(protocol: AnyProtocol): AnyProtocol {
  const processes = new WeakMap<object, { at: number; pauses: number }>();
  return {
    ...protocol,
    handle(state, event, ctx) {
      const { at, pauses } = processes.get(state as object) ?? { at: ctx.monotonic(), pauses: 0 };
      processes.set(state as object, { at: ctx.monotonic(), pauses: pauses + Number(ctx.monotonic() - at > 2500) });
      if (event.type !== 'message' || pauses < 3) protocol.handle(state, event, ctx);
    },
  };
}

const PAUSES = [
  { repeat: 5, steps: [{ pause: 'n2', for: '3s' }, { sleep: '1s' }, 'check'] },
  { kill: 'n2', for: '1s' },
];

const lateBug = (protocol: AnyProtocol): SeededBug => ({
  flaw: `a member of ${protocol.name} that is deaf from its third pause until a restart`,
  violates: ['convergence'],
  run(isFlawed) {
    const swap = isFlawed ? { [protocol.name]: deafAfterPauses(protocol) } : {};
    const { properties } = runOnSim(planOfSteps(PAUSES, { protocols: [protocol.name] }), { swap });
    expect(propertyOf(properties, 'steps').reason).toContain(`${isFlawed ? 8 : 16} of 16 steps ran`);
    if (isFlawed) expect(propertyOf(properties, 'convergence').reason).toContain('in step 1.3 (check) of repetition 3');
    return properties;
  },
});

const slowSwim: AnyProtocol = {
  ...swim,
  handle: (state, event, ctx) =>
    swim.handle(state, event, { ...ctx, setTimer: (ms, timer) => ctx.setTimer(4 * ms, timer) }),
};

export const BUGS: readonly SeededBug[] = [
  lateBug(swim),
  lateBug(antiEntropy),
  {
    flaw: 'a detection that takes longer than the scenario allows',
    violates: ['steps'],
    run: (isFlawed) => {
      const plan = planOfSteps([{ kill: 'one' }, { until: 'detected', within: '3s', onTimeout: 'fail' }]);
      return runOnSim(plan, { swap: isFlawed ? { swim: slowSwim } : {} }).properties;
    },
  },
];
