import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import type { TrafficLine } from '../../model/history.ts';
import { SystemTrafficMeter } from './traffic-meter.ts';

const ADDRESSES = new Map([
  ['n1', ['198.18.1.1']],
  ['n2', ['198.18.1.2']],
]);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Each member sends a packet per ms. Its counters are read at once, and the response takes `responseMs`. */
function startMeter(responseMs: (member: string, query: number) => number) {
  const meter = new SystemTrafficMeter('store', '198.18.0.1', ADDRESSES, { countsPairs: false });
  const queries: string[] = [];
  const startMs = Date.now();
  for (const [member, [address]] of ADDRESSES) {
    let respond = (_: string): void => {};
    const write = (): void => {
      const counter = { packets: Date.now() - startMs, bytes: 0 };
      const set = { name: 'sent', elem: [{ elem: { val: { concat: [address, 'udp'] }, counter } }] };
      const query = queries.filter((name) => name === member).length;
      queries.push(member);
      setTimeout(() => respond(JSON.stringify({ nftables: [{ set }] })), responseMs(member, query));
    };
    const onLine = (callback: typeof respond): void => {
      respond = callback;
    };
    const program = { pid: 1, ended: new Promise<string>(() => {}), write, onLine, async stop() {} };
    meter.started(member, { run: async () => '', start: () => program } satisfies NamespaceShell);
  }
  return { meter, queries };
}

/** Sends a line for each member after each interval. Resolves to the packets in each member's lines. */
async function packetsIn(meter: SystemTrafficMeter, intervalsMs: readonly number[]) {
  const packets: Record<string, number[]> = { n1: [], n2: [] };
  for (const intervalMs of intervalsMs) {
    await vi.advanceTimersByTimeAsync(intervalMs);
    for (const member of ADDRESSES.keys())
      void meter.withCounts({ member } as TrafficLine).then((line) => {
        if (line !== undefined) packets[member]?.push(line.sent['store.udp']?.[0] ?? 0);
      });
  }
  await vi.advanceTimersByTimeAsync(1000);
  return packets;
}

it.each([10, 300, 800])('gives each line the packets of its own interval if a reading takes %d ms', async (ms) => {
  const { meter, queries } = startMeter(() => ms);
  const intervalsMs = [1000, 1040, 1700, 1000, 1010];
  expect(await packetsIn(meter, [2700, ...intervalsMs])).toEqual({ n1: intervalsMs, n2: intervalsMs });
  expect(queries).toHaveLength(6 * ADDRESSES.size);
});

it("loses no packet of a member whose reading is late, and does not hold up the others' counts", async () => {
  const { meter } = startMeter((member, query) => (member === 'n2' && query === 1 ? 1500 : 10));
  expect(await packetsIn(meter, [1000, 1000, 1000, 1000, 1000])).toEqual({
    n1: [1000, 1000, 1000, 1000],
    n2: [0, 1000, 2000, 1000],
  });
});
