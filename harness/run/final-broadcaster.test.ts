import { expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory } from '../../domain/facts/history.testkit.ts';
import type { CheckedChannel } from '../../domain/model/claims/channel-claims.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { Claim } from '../../impl/protocol.ts';
import { fakeClock, MS } from './fakes.testkit.ts';
import { FinalBroadcaster, finalBroadcastChannels } from './final-broadcaster.ts';

const historyWith = (coverage: Claim<unknown>) =>
  new TestHistory({
    channels: [{ name: 'c', role: 'dissemination', claims: [coverage], bounds: { deliveryMs: 400 } }],
  });

/** One receiver misses each of the first `lost` broadcasts. All other deliveries are immediate. */
function run(lost: number, rate?: number) {
  const coverage = claim('coverage', rate === undefined ? {} : { strength: 'probable', rate: () => rate });
  const context = historyWith(coverage).context();
  const clock = fakeClock();
  const origins: string[] = [];
  let doneMs: number | undefined;
  const send = (origin: string, channel: string): string => {
    const sequence = origins.push(origin);
    const delivery = { type: 'observe', kind: 'deliver', time: 0, life: 1, originLife: 1, origin, sequence } as const;
    for (const member of MEMBERS.filter((name) => name !== origin).slice(sequence <= lost ? 1 : 0))
      clock.at(0, () => broadcaster.observe({ ...delivery, member, channel, value: `${sequence}` }));
    return `${sequence}`;
  };
  const cluster = clock as Partial<Cluster> as Cluster;
  const broadcaster: FinalBroadcaster = new FinalBroadcaster(
    { cluster, context, send },
    context.channels[0] as CheckedChannel,
  );
  broadcaster.run(() => {
    doneMs = clock.now() / MS;
  });
  clock.runUntil(60_000);
  return { origins, doneMs };
}

it('sends five broadcasts from each member in turn, each as soon as the previous one is delivered', () => {
  const { origins, doneMs } = run(0);
  expect(origins.slice(0, 16)).toEqual([...MEMBERS.flatMap((name) => Array(5).fill(name)), 'n1']);
  expect(doneMs).toBe(50 * 20 + 40);
});

it.each([
  [0, undefined, 50],
  [1, undefined, 100],
  [3, 0.01, 50],
  [4, 0.01, 300],
  [1, 0.00001, 300],
  [1000, undefined, 15 + 50],
])('with %i misses and a claimed rate of %s, it sends %i broadcasts', (lost, rate, sent) => {
  const { origins, doneMs } = run(lost, rate);
  expect(origins).toHaveLength(sent);
  expect(doneMs).toBeDefined();
});

it('waits 200 ms for a lost broadcast before the next, and for the delivery bound at the end', () => {
  expect(run(1, 0.01).doneMs).toBe(200 + 49 * 20 + 400 + 20);
});

it.each<[object, number]>([
  [{}, 1],
  [{ up: 2 }, 0],
  [{ isPlanned: false }, 0],
  [{ byzantine: ['n1'] }, 0],
  [{ f: 'write' }, 0],
  [{ coverage: claim('coverage', { strength: 'none' }) }, 0],
  [{ coverage: claim('validity') }, 0],
])('with %j, %i protocols get final broadcasts', (change, count) => {
  const usual = { up: 3, isPlanned: true, byzantine: [] as string[], f: 'broadcast', coverage: claim('coverage') };
  const { up, isPlanned, byzantine, f, coverage } = { ...usual, ...change };
  const context = historyWith(coverage).planned(0, 'n1', 'broadcast', 'c', f, 1).context();
  const closing = { ...context.plan.closing, ...(isPlanned && { hasFinalBroadcasts: true as const }) };
  const changed = { ...context, plan: { ...context.plan, closing }, conditions: { ...context.conditions, byzantine } };
  expect(finalBroadcastChannels(changed, up)).toHaveLength(count);
});
