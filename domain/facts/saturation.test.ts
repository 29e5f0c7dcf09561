import { expect, it } from 'vitest';
import { seedCount } from '../../harness/test/e2e/scenario.testkit.ts';
import { measureLoad } from './metrics/load.ts';
import { reportedBy } from './metrics/sink.testkit.ts';
import { contextOf, SATURATED, UNSATURATED } from './saturation.testkit.ts';
import { loadOf } from './saturation.ts';

const SEEDS = Array.from({ length: seedCount(1, 20) }, (_, index) => String(index + 1));

it.for(Object.entries(SATURATED))('finds a backlog of %s', ([, { model, found, carried }]) => {
  for (const seed of SEEDS) {
    const { backlog } = loadOf(contextOf(model, seed));
    expect(backlog).toMatchObject({ limit: 'service', workload: 'broadcast', ...found });
    // Members get unequal shares by chance, and the one with the most decides when a broadcast has reached all.
    if (carried !== undefined) expect(Math.abs((backlog?.carriedPerSecond ?? 0) / carried - 1)).toBeLessThan(0.06);
  }
});

it.for(Object.entries(UNSATURATED))('finds no backlog in %s', ([, { model, isLossy }]) => {
  for (const seed of SEEDS) {
    const { backlog, rates } = loadOf(contextOf(model, seed));
    const { offeredPerSecond, carriedPerSecond } = rates.get('broadcast') ?? {};
    expect(backlog).toBeUndefined();
    expect(carriedPerSecond === offeredPerSecond).toBe(!isLossy);
  }
});

it('measures the rates, and the send delay except in the simulator', () => {
  const context = contextOf(() => ({ send: () => 7, respond: (atMs) => (atMs < 6507 ? 1 : Infinity) }), '1');
  const { rates } = loadOf(context);
  const { values, samples } = reportedBy((sink) => measureLoad(sink, context, rates));
  expect(values).toMatchObject({
    offered_per_second: expect.closeTo(100, 0),
    carried_per_second: expect.closeTo(50, 0),
    'broadcast/carried_share': expect.closeTo(0.5),
  });
  expect(samples['/send_delay_ms']).toEqual(Array.from({ length: 1100 }, () => expect.closeTo(7)));
  const simulated = reportedBy((sink) => measureLoad(sink, { ...context, cluster: 'sim' }, rates));
  expect([simulated.samples, Object.keys(simulated.notDue)]).toEqual([{}, ['send_delay_ms']]);
});
