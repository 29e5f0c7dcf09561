import { expect, test } from 'vitest';
import type { HistoryLine } from '../../domain/model/history.ts';
import { metric } from './capacity.testkit.ts';
import { MEAN } from './estimates.ts';
import { LATENCY, measure, mesh, type Service } from './formula-service.testkit.ts';
import { type SharedCores, sharedCoresReason, watchSharedCores } from './shared-cores.ts';

const SECOND = 1e9;

/** Ten seconds on two cores. Each member's program waits for `waitMs` in a second, and the driver for 10 ms. */
function watched(members: number, rate: number, waitMs: (second: number) => number | undefined) {
  const watch = watchSharedCores(members, [1000, 11_000]);
  for (let second = 1; second <= 12; second++) {
    const span = { since: (second - 1) * SECOND, time: second * SECOND };
    const lines = [
      { type: 'lateness', ...span, lateMs: 0, cpu: { cores: 2, busyMs: 0, queuedMs: 0 } },
      ...Array(rate).fill({ type: 'invoke', time: span.time, f: 'broadcast', value: 'a' }),
      ...Array(members).fill({ type: 'traffic', ...span, lateMs: 10, programLateMs: waitMs(second) }),
    ];
    for (const line of lines) watch.line(line as HistoryLine);
  }
  return watch.result();
}

test('counts the waits of the steady state, for each message and in the worst second', () => {
  const waitMs = (second: number): number => ({ 1: 900, 5: 590, 12: 900 })[second] ?? 90;
  expect(watched(8, 5, waitMs)).toEqual({
    cores: 2,
    waitFraction: expect.closeTo(0.14),
    perMessageMs: 30,
    burstMs: 500,
  });
  expect(watched(8, 0, () => 90)?.perMessageMs).toBe(100);
});

test('has no result for a few members, or without their waits', () => {
  expect([watched(7, 5, () => 90), watched(8, 5, () => undefined)]).toEqual([undefined, undefined]);
});

test.each<[string, Partial<SharedCores>, p50: number, p99: number, expected: RegExp | undefined]>([
  ['a flood without a network', { perMessageMs: 74 }, 125, 335, /74 ms a message.*125 ms/],
  ['the same behind long round trips', { perMessageMs: 74, burstMs: 200 }, 900, 1200, undefined],
  ['a short wait', { perMessageMs: 4 }, 7, 10, undefined],
  ['a short latency', { perMessageMs: 74, burstMs: 200 }, 2, 9, undefined],
  ['one burst', { perMessageMs: 5, burstMs: 900 }, 40, 1600, /900 ms at once/],
  ['a tail of the service', { perMessageMs: 5, burstMs: 150 }, 40, 1600, undefined],
])('%s', (_, waits, p50, p99, expected) => {
  const sharedCores = { cores: 2, waitFraction: 0.1, perMessageMs: 0, burstMs: 0, ...waits };
  const run = { sharedCores, metrics: { 'a/broadcast_all_ms': metric(p50, p99), detection_ms: metric(p50, p99) } };
  expect(sharedCoresReason(run, 'a/broadcast_all_ms.p99')).toEqual(expected && expect.stringMatching(expected));
  expect(sharedCoresReason(run, 'detection_ms.p50')).toBeUndefined();
});

/** Its latency is 50 ms times the logarithm of its size. */
const waiting = (waits: (members: number) => Partial<SharedCores>): Service => ({
  ...mesh(() => 12),
  alter: ({ members }) => ({
    sharedCores: { cores: 2, waitFraction: 0, perMessageMs: 0, burstMs: 0, ...waits(members) },
  }),
});

test('declines a latency that the shared cores explain, and keeps the bandwidth', async () => {
  const service = waiting((members) => ({ perMessageMs: 10 * members }));
  const { estimates } = await measure(service, { members: [48] });
  const declined = expect.stringContaining("with 48 members, 200/s, 4 kB, members waited for this machine's 2 cores");
  expect(estimates.at(48, LATENCY)).toMatchObject({ declined, cause: 'host' });
  expect(estimates.valueAt(48, MEAN.sent)?.basis).toBe('measured');
});

test('extrapolates it from the sizes at which members did not wait', async () => {
  const service = waiting((members) => ({ perMessageMs: members < 48 ? 1 : 100 }));
  const { estimates } = await measure(service, { members: [48], fit: [6, 12, 24, 48] });
  expect(estimates.valueAt(48, LATENCY)).toMatchObject({ basis: 'extrapolated', value: expect.closeTo(194, -1.5) });
});

test('does not climb to a size whose members would mostly wait', async () => {
  const question = { members: [198], loads: [{ ratePerSecond: 1, messageBytes: 1000 }] };
  const service = (waitOfEach: number) => ({ ...waiting((n) => ({ waitFraction: n * waitOfEach })), startMs: 100 });
  const crowded = await measure(service(0.002), question);
  expect(crowded.estimates.largestRun).toSatisfy((members: number) => members > 48 && members <= 100);
  expect(crowded.stop).toMatchObject({ limit: 'cpu', needs: { cores: expect.closeTo(4, 0) } });
  expect((await measure(service(0.0005), question)).estimates.largestRun).toBe(198);
});
