import { describe, expect, it } from 'vitest';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import { FinalBroadcasts, reconnectMs, recoveredAt } from './final-broadcasts.ts';
import { MEMBERS, type TestChannel, TestHistory } from './history.testkit.ts';

const MS = 1e6;

function channelOf(fields: Partial<TestChannel>): CheckedChannel {
  const [channel] = new TestHistory({ channels: [{ name: 'gossip', role: 'dissemination', ...fields }] }).context()
    .channels;
  return channel as CheckedChannel;
}

describe('FinalBroadcasts', () => {
  function setUp() {
    const history = new TestHistory({ channels: [] });
    const final = new FinalBroadcasts(MEMBERS);
    history.lines.length = 0;
    return { history, final, take: () => history.lines.splice(0).map((line) => final.take(line)) };
  }

  it.each(['ok', 'fail', 'info'] as const)('takes broadcasts and their outcome %s, but no other operations', (type) => {
    const { history, final, take } = setUp();
    const first = history.invoke(100, 'n1', 'broadcast', 'gossip', 'broadcast', 'x');
    const read = history.invoke(110, 'n1', 'register', 'kv', 'read', null);
    history.invoke(120, 'n2', 'broadcast', 'tree', 'broadcast', 'y');
    history.complete(130, first, type).complete(140, read, type);
    expect(take()).toEqual([true, false, true, true, false]);
    expect([...final.logs.keys()]).toEqual(['gossip', 'tree']);
    expect(final.logs.get('gossip')?.invokeLine(0)).toMatchObject({ time: 100 * MS, member: 'n1', value: 'x' });
    expect(final.logs.get('gossip')?.unmatchedCount).toBe(type === 'ok' ? 1 : 0);
  });

  it('takes acceptances, deliveries and traffic, but no other lines', () => {
    const { history, final, take } = setUp();
    const operation = history.invoke(100, 'n1', 'broadcast', 'gossip', 'broadcast', 'x');
    history.observe(110, 'n1', 'gossip', { kind: 'broadcast', operation, sequence: 3 });
    history.observe(120, 'n2', 'gossip', { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 3, value: 'x' });
    const idle = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 130 };
    history.add({ type: 'traffic', member: 'n1', life: 1, since: 0, time: 130 * MS, ...idle });
    history.observe(140, 'n2', 'gossip', { kind: 'forget', subject: 'n3' }).member('n3', 150, 'crash');
    expect(take()).toEqual([true, true, true, true, false, false]);
    const log = final.logs.get('gossip');
    expect([log?.acceptedAt.get(0), log?.deliveries, log?.notDeliveredBy(0, [0, 1, 2])]).toEqual([110 * MS, 1, [0, 2]]);
  });
});

describe('reconnectMs', () => {
  const bounds = { deliveryMs: 300, convergenceMs: 700 };

  it.each<[string, Partial<TestChannel>, number]>([
    ['0 for a protocol', { bounds }, 0],
    ['the delivery bound for a system with views', { hasAdapterDeliveries: true, role: 'membership', bounds }, 300],
    ['the convergence bound for another system', { hasAdapterDeliveries: true, bounds }, 700],
    ['the delivery bound if there is no other', { hasAdapterDeliveries: true, bounds: { deliveryMs: 300 } }, 300],
  ])('is %s', (_, fields, ms) => {
    expect(reconnectMs(channelOf(fields))).toBe(ms);
  });
});

describe('recoveredAt', () => {
  it.each<[string, number[], number, number]>([
    ['0 without faults', [], 200_000, 0],
    ['as long after the heal as the first fault began before it', [7000, 4000], 10_000, 16_000],
    ['at most 120 s after the heal', [4000], 200_000, 320_000],
    ['at least the time to reconnect after the heal', [9900], 10_000, 10_300],
  ])('is %s', (_, startsMs, healMs, expectedMs) => {
    const history = new TestHistory({ channels: [] });
    for (const atMs of startsMs) history.fault(atMs, `loss-${atMs}`, 'loss', 'start');
    const { facts, timeline } = history.phase(healMs, 'heal').context();
    for (const line of history.lines) facts.line(line);
    expect(recoveredAt(timeline, channelOf({ hasAdapterDeliveries: true, bounds: { deliveryMs: 300 } }))).toBe(
      expectedMs * MS,
    );
  });
});
