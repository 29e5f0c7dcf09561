import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Probe } from '../../impl/protocol.ts';
import type { Cluster } from '../model/cluster.ts';
import type { ProbesLine } from '../model/history.ts';
import type { Plan } from '../model/plan.ts';
import { Prober } from './prober.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** Probes four paths for 20 s. `respondsAt` returns when the member responds to a probe, in ms, or undefined if it drops it. */
function probe(respondsAt: (nowMs: number, probe: Probe) => number | undefined) {
  const lines: ProbesLine[] = [];
  const sent: { f: string; atMs: number; untilMs: number }[] = [];
  const now = () => Date.now() * 1e6;
  const cluster: Partial<Cluster> = {
    now,
    at: (time, callback) => void setTimeout(callback, (time - now()) / 1e6),
    probe(_member, _channel, probes) {
      for (const each of probes) {
        const atMs = Date.now();
        const untilMs = respondsAt(atMs, each);
        sent.push({ f: each.f, atMs, untilMs: untilMs ?? atMs + 5000 });
        if (untilMs !== undefined) setTimeout(() => prober.reply(each.id, { type: 'ok' }, now()), untilMs - atMs);
      }
    },
  };
  const plan = {
    members: [{ name: 'n1' }],
    operations: [{ channel: 'kv', f: 'write' }],
    faults: [],
    operationTimeoutMs: 5000,
  };
  const prober: Prober = new Prober(
    plan as unknown as Plan,
    { everyMs: 100, members: 1, channels: [{ channel: 'kv', keys: 2, isPaced: true }] },
    cluster as Cluster,
    (line) => void lines.push(line as ProbesLine),
    () => true,
  );
  prober.begin();
  vi.advanceTimersByTime(20_050);
  prober.stop(now());
  const inFlight = sent.map((one) => sent.filter(({ atMs, untilMs }) => atMs <= one.atMs && one.atMs < untilMs).length);
  return { sent, maxInFlight: Math.max(...inFlight), failed: lines.filter(({ served }) => !served) };
}

/** A member that serves one request at a time. */
function queue(serviceMs: (nowMs: number) => number) {
  let freeAt = 0;
  return (nowMs: number): number => {
    freeAt = Math.max(freeAt, nowMs) + serviceMs(nowMs);
    return freeAt;
  };
}

it('probes each path of a fast member once in every round', () => {
  expect(probe(queue(() => 1)).sent).toHaveLength(4 * 200);
});

it.each([30, 100, 240])('causes no outage in a member that needs %d ms for each request', (ms) => {
  expect(probe(queue(() => ms))).toMatchObject({ maxInFlight: 1, failed: [] });
});

it('lets the queue drain after a member has become 200 times slower', () => {
  const { sent } = probe(queue((nowMs) => (nowMs < 2000 ? 1 : 200)));
  expect(new Set(sent.filter(({ atMs }) => atMs > 8000).map(({ atMs, untilMs }) => untilMs - atMs))).toEqual(
    new Set([200]),
  );
});

it.each([2000, 4100, 4300, 12_000, 12_250])('bounds an outage that drops writes from 1 s until %d ms', (endMs) => {
  const { failed, maxInFlight, sent } = probe((nowMs, { f }) =>
    f === 'write' && nowMs >= 1000 && nowMs < endMs ? undefined : nowMs + 1,
  );
  expect(failed.map(({ f }) => f)).toEqual(['write', 'write']);
  for (const { from, until } of failed) {
    expect(from / 1e6).toBeLessThanOrEqual(1200);
    expect(Math.abs(until / 1e6 - endMs)).toBeLessThanOrEqual(250);
  }
  expect(maxInFlight).toBeLessThanOrEqual(2 * 20);
  expect(sent.filter(({ f }) => f === 'read').length).toBeGreaterThan(390);
});
