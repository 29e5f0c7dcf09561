import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { TrafficLine } from '../../../domain/model/history.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { SystemTrafficMeter } from './traffic-meter.ts';

const ADDRESSES = new Map([
  ['n1', ['198.18.1.1']],
  ['n2', ['198.18.1.2']],
]);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Each member sends a packet per ms. A query takes `responseMs`, and reads the counters halfway through. */
function startMeter(responseMs: (member: string, query: number) => number) {
  const meter = new SystemTrafficMeter('store', '198.18.0.1', ADDRESSES);
  const queries: string[] = [];
  const startMs = Date.now();
  for (const [member, [address]] of ADDRESSES) {
    let respond = (_: string): void => {};
    const write = (): void => {
      const tookMs = responseMs(member, queries.filter((name) => name === member).length);
      const counter = { packets: Date.now() + tookMs / 2 - startMs, bytes: 0 };
      const set = { name: 'sent', elem: [{ elem: { val: { concat: [address, 'udp'] }, counter } }] };
      queries.push(member);
      setTimeout(() => respond(JSON.stringify({ nftables: [{ set }] })), tookMs);
    };
    const onLine = (callback: typeof respond): void => {
      respond = callback;
    };
    const program = { pid: 1, ended: new Promise<string>(() => {}), write, onLine, async stop() {} };
    meter.started(member, { run: async () => '', start: () => program } satisfies NamespaceShell);
  }
  return { meter, queries };
}

/** Sends a line for each member after each interval, which may arrive late. Resolves to the packets in the lines. */
async function packetsIn(meter: SystemTrafficMeter, intervalsMs: readonly number[], lateMs: readonly number[] = []) {
  const packets: Record<string, number[]> = { n1: [], n2: [] };
  for (const [index, intervalMs] of intervalsMs.entries()) {
    await vi.advanceTimersByTimeAsync(intervalMs);
    const ageMs = lateMs[index] ?? 0;
    const arrive = async (member: string): Promise<void> => {
      const line = await meter.withCounts({ member } as TrafficLine, ageMs * 1e6);
      if (line !== undefined) packets[member]?.push(line.sent['store.udp']?.[0] ?? 0);
    };
    for (const member of ADDRESSES.keys()) setTimeout(arrive, ageMs, member);
  }
  await vi.advanceTimersByTimeAsync(10_000);
  return packets;
}

const SECONDS = [1000, 1000, 1000, 1000];

it.each([10, 300, 800])('gives each line the packets of its own interval if a reading takes %d ms', async (ms) => {
  const { meter, queries } = startMeter(() => ms);
  const intervalsMs = [1000, 1040, 1700, 1000, 1010];
  expect(await packetsIn(meter, [2700, ...intervalsMs])).toEqual({ n1: intervalsMs, n2: intervalsMs });
  // One query installs the counters, and then each line has one.
  expect(queries).toHaveLength((1 + 6) * ADDRESSES.size);
});

it.each([1, 2, 3, 5])('does so if reading %d of one member takes longer than an interval', async (slow) => {
  const { meter } = startMeter((member, query) => (member === 'n2' && query === slow ? 2500 : 2));
  const { n1, n2 } = await packetsIn(meter, [1000, ...SECONDS]);
  expect([n1, n2]).toEqual([SECONDS, SECONDS.map(() => expect.closeTo(1000, -1))]);
});

it.each([[[700]], [[0, 1100, 100]], [[0, 0, 0, 0, 900]]])('does so if lines arrive late by %j ms', async (lateMs) => {
  const { meter } = startMeter(() => 2);
  const close = SECONDS.map(() => expect.closeTo(1000, -1));
  expect(await packetsIn(meter, [1000, ...SECONDS], lateMs)).toEqual({ n1: close, n2: close });
});

it('loses no packet of a reading for which the lines cannot wait', async () => {
  const { meter } = startMeter((_, query) => (query === 2 || query === 3 ? 4500 : 2));
  const { n1 = [] } = await packetsIn(meter, Array(21).fill(1000));
  expect([n1.length, n1.reduce((sum, packets) => sum + packets)]).toEqual([20, expect.closeTo(20_000, -1)]);
});
