import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { planOf, runOnSim, type SimScenario } from '../../../harness/test/e2e/scenario.testkit.ts';
import { aggregation } from '../../../impl/aggregation/aggregation.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { bothDirections } from '../generate/link-subsets.ts';

const estimateOf = (plan: Plan, scenario?: SimScenario) =>
  runOnSim(plan, scenario).properties.find(({ name }) => name === 'estimate');

/** An epoch begins 0.2 s after the heal, before the two sides list each other again. */
function longPartition(): Plan {
  const cuts = bothDirections(['n1', 'n2'], ['n3', 'n4']);
  const fault: PlannedFault = { type: 'partition', id: 'p', atMs: 1000, untilMs: 16_000, shape: 'halves', cuts };
  return planOf('epochs', {}, { protocols: ['swim', 'aggregation'], nodes: 4, timeMs: 16_000, plannedFaults: [fault] });
}

it('waits for an epoch that can be checked', () => {
  const plan = longPartition();
  expect(estimateOf(plan)).toMatchObject({ verdict: 'valid', judged: 1 });
});

it('finds a member that stops taking part, although membership supplies the peers', () => {
  const correct: AnyProtocol = aggregation;
  const stalling: AnyProtocol = {
    ...correct,
    handle(state, event, ctx) {
      if (ctx.self !== 'n1' || event.type === 'start' || event.type === 'operation') correct.handle(state, event, ctx);
    },
  };
  const result = estimateOf(longPartition(), { swap: { aggregation: stalling } });
  expect(result).toMatchObject({ verdict: 'invalid', isLate: true });
});

it('claims the same error once members that lost their state are back', () => {
  const options = { protocols: ['aggregation'], nodes: 16, profile: 'default', withoutState: true } as const;
  const claimed = estimateOf(planOf('epochs', {}, options))?.details?.errorShareClaimed;
  expect(claimed).toBeLessThan(0.01);
  expect(estimateOf(planOf('epochs', { kill: '14' }, options))).toMatchObject({
    verdict: 'valid',
    details: { errorShareClaimed: claimed },
  });
});
