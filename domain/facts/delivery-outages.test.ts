/** Times are in ms. The final reads are at 60 s. */
import { expect, it } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { HistoryLine } from '../model/history.ts';
import { clientsOf } from './clients.ts';
import { DELIVERIES } from './delivery-outages.ts';
import { TestHistory } from './history.testkit.ts';

/** A broadcast of n1: when it was sent, and when n2 received it. n1 delivers each at once. */
type Sent = readonly [atMs: number, receivedMs?: number, withinMs?: number];

const HEALTHY: Sent[] = [1000, 1100, 1200].map((ms) => [ms, ms + 5]);
const seconds = (from: number, until: number): number[] =>
  Array.from({ length: until - from + 1 }, (_, index) => 1000 * (from + index));

function boundsOf(sent: readonly Sent[], faults: readonly PlannedFault[] = [], write?: (run: TestHistory) => unknown) {
  const run = new TestHistory({ channels: [{ name: 'c', role: 'membership', hasAdapterDeliveries: true }], faults });
  for (const [sequence, [atMs, receivedMs, withinMs]] of sent.entries()) {
    const id = { origin: 'n1', sequence };
    run.complete(atMs, run.invoke(atMs, 'n1', 'broadcast', 'c', 'broadcast', sequence), 'ok', { ...id, life: 1 });
    const delivery = { kind: 'deliver', ...id, originLife: 1, value: sequence } as const;
    run.observe(atMs, 'n1', 'c', delivery);
    if (receivedMs !== undefined) run.observe(receivedMs, 'n2', 'c', { ...delivery, ...(withinMs && { withinMs }) });
  }
  for (const { id, type, atMs, untilMs } of faults) run.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  write?.(run);
  const context = run.phase(50_000, 'heal').phase(60_000, 'final').end(61_000).context();
  const timeOf = (line: HistoryLine): number => ('time' in line ? line.time : 0);
  for (const line of run.lines.sort((a, b) => timeOf(a) - timeOf(b))) context.facts.line(line);
  return clientsOf(context)?.asked.find(({ what }) => what === DELIVERIES)?.boundsMs;
}

const HELD: Sent[] = [...HEALTHY, ...seconds(2, 42).map((ms): Sent => [ms, 43_000 + ms / 1000 - 2])];
const lost = (from: number, until: number): Sent[] => seconds(from, until).map((ms) => [ms]);

it.each<[string, Sent[], readonly (number | null)[] | undefined]>([
  ['quiet time', [...HEALTHY, [40_000, 40_005]], undefined],
  ['a backlog', HELD, [41_000, 41_795]],
  ['a backlog from the start', [[2000, 43_000], ...seconds(44, 46).map((ms): Sent => [ms, ms + 5])], [41_000, 43_000]],
  ['lost broadcasts', [...HEALTHY, ...lost(2, 20), [30_000, 30_005]], [18_000, 28_800]],
  ['lost broadcasts until the end', [...HEALTHY, ...lost(19, 21)], [41_000, null]],
  ['one lost broadcast before the end', [...HEALTHY, [19_000]], [0, null]],
  ['one that is repaired after a later one arrived', [[900, 40_000], ...HEALTHY], undefined],
  ['slow rounds', [3, 9, 12, 20].map((round): Sent => [2000 * round, 2000 * round + 1000 + 100 * round]), undefined],
  ['a late poll', [...HEALTHY, [2000, 9000, 6900]], undefined],
])('the outage of delivery with %s', (_, sent, bounds) => expect(boundsOf(sent)).toEqual(bounds));

const cutOff = (...to: string[]): PlannedFault[] => [
  { id: 'p', type: 'partition', shape: 'chosen', cuts: [{ from: ['n1'], to }], atMs: 1500, untilMs: 30_000 },
];

it('counts only while the origin has a link to a member that runs', () => {
  expect(boundsOf(HELD, cutOff('n2', 'n3'))).toEqual([13_000, 13_000]);
  expect(boundsOf(HELD, cutOff('n2'))).toEqual([41_000, 41_795]);
  expect(boundsOf(HELD, cutOff('n2'), (run) => run.member('n3', 10_000, 'crash'))).toEqual([13_000, 13_000]);
  expect(boundsOf([...HEALTHY, ...lost(2, 29)], cutOff('n2', 'n3'))).toBeUndefined();
});

it('ends when the origin crashes', () => {
  expect(boundsOf([...HEALTHY, ...lost(2, 9)], [], (run) => run.member('n1', 9500, 'crash'))).toEqual([6000, 8295]);
});
