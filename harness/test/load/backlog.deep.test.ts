/** Simulated protocols have a backlog on links that are too slow for the load, and none because of other faults. */
import { expect, it } from 'vitest';
import { type FaultFlags, measureOnSim, planOf, seedCount } from '../e2e/scenario.testkit.ts';

it.for([
  ['24kbit', { limit: 'service', stage: 'propagation', faults: ['bandwidth'] }],
  ['10mbit', undefined],
] as const)('100 broadcasts a second on links of %s have the backlog %j', ([bandwidth, expected]) => {
  const load = { nodes: 3, timeMs: 12_000, protocols: ['swim', 'rumor'], workloads: ['broadcast'], ratePerSecond: 100 };
  const { backlog, metrics } = measureOnSim(planOf('1', { bandwidth }, load));
  expect(backlog).toEqual(expected && expect.objectContaining(expected));
  expect(metrics.carried_share === 1).toBe(expected === undefined);
});

it.for<FaultFlags>([
  { partition: true, loss: '0.1' },
  { pause: 'one' },
  { kill: 'one' },
  { delay: '300ms', loss: '0.05' },
])('the faults %j cause no backlog', (faults) => {
  const load = { nodes: 4, timeMs: 20_000, protocols: ['swim', 'rumor', 'anti-entropy'], ratePerSecond: 12 };
  for (let seed = 0; seed < seedCount(1, 10); seed++)
    expect(measureOnSim(planOf(String(seed), faults, load)).backlog, `seed ${seed}`).toBeUndefined();
});
