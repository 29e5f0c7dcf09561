import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { ProbesLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { Probe } from '../../impl/protocol.ts';
import { MS } from './fakes.testkit.ts';
import { ProbeDensity, type SampledPath } from './probe-density.ts';
import { duePaths, type PacedPath } from './probe-pacing.ts';
import { Prober } from './prober.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/**
 * Probes four paths for 20 s. `respondsAt` returns when the member responds to a probe, in ms, or undefined if it drops
 * it.
 */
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

describe('in round 100, at 10 s, with a timeout of 5 s', () => {
  /** A path whose last probe was sent `ageMs` ago, and is among the `pending` ones if there are any. */
  const path = (ageMs: number, pending = 0, { latencyMs = 10, isRetry = false, round = 1 } = {}): PacedPath => ({
    pending: new Map(Array.from({ length: pending }, (_, id) => [id, 0] as const)),
    last: { id: 0, sentAt: (10_000 - ageMs) * MS, round, isRetry },
    ...(latencyMs > 0 && { latency: latencyMs * MS }),
  });
  const due = (paths: readonly PacedPath[], slots?: number): number[] =>
    duePaths(paths, 100, 10_000 * MS, 5000 * MS, slots).map((one) => paths.indexOf(one));

  it.each([
    [1, 10, 150],
    [1, 200, 400],
    [1, 0, 1000],
    [7, 10, 150],
    [8, 10, 500],
    [19, 10, 500],
  ])('a path with %i pending probes and a latency of %i ms is retried after %i ms', (pending, latencyMs, afterMs) => {
    expect([afterMs - 1, afterMs].map((ageMs) => due([path(ageMs, pending, { latencyMs })]))).toEqual([[], [0]]);
  });

  const idle = [path(200), path(500), path(300), path(400)];

  it.each<[string, PacedPath[], number | undefined, number[]]>([
    ['a path with 20 pending probes gets none', [path(900, 20)], undefined, []],
    ['a path gets one probe in a round', [path(900, 0, { round: 100 }), path(900, 1, { round: 100 })], undefined, []],
    ['four paths have one slot, for the one that has waited longest', idle, undefined, [1]],
    ['five paths have two', [...idle, path(100)], undefined, [1, 3]],
    ['a pending probe takes a slot', [...idle, path(100, 1)], 3, [1, 3]],
    ['pending probes may take more than all slots', [...idle, path(100, 1), path(100, 1)], 1, []],
    ['an overdue path adds a slot', [...idle, path(150, 1)], 1, [1, 3, 4]],
    ['a retried path adds a slot', [...idle, path(100, 2, { isRetry: true })], 1, [1, 3]],
  ])('%s', (_, paths, slots, expected) => {
    expect(due(paths, slots)).toEqual(expected);
  });
});

describe('the density of probes', () => {
  const sampled = (sentMs: number, isFirstKey = false, f: SampledPath['f'] = 'write'): SampledPath => ({
    f,
    isFirstKey,
    pending: new Map(),
    last: { id: 0, sentAt: sentMs * MS, round: 0, isRetry: false },
  });
  const stateOf = (density: ProbeDensity, path: SampledPath, ms: number): string => {
    const [dense, due] = density.select([path], ms * MS);
    return [...dense.map(() => 'dense'), ...due.map(() => 'due')].join() || 'idle';
  };

  it('is every round for a first key, and every 2 s for others', () => {
    const density = new ProbeDensity([]);
    expect([2999, 3000].map((ms) => stateOf(density, sampled(1000), ms))).toEqual(['idle', 'due']);
    expect(stateOf(density, sampled(1000, true), 1001)).toBe('dense');
  });

  it.each([
    [1799, 'idle'],
    [1800, 'due'],
    [1899, 'due'],
    [1900, 'idle'],
  ])('in a round at %i ms, ahead of a fault at 2000 ms, makes a sparse path %s', (ms, expected) => {
    const density = new ProbeDensity([9000, 2000, 500]);
    density.advance(ms * MS);
    expect([stateOf(density, sampled(1000), ms), stateOf(density, sampled(ms), ms)]).toEqual([expected, 'idle']);
  });

  it('is every round for the oldest failure, and for 300 ms for others', () => {
    const density = new ProbeDensity([]);
    const [oldest, second, third, healthy] = [sampled(1200), sampled(1200), sampled(1200), sampled(1200)];
    density.failed(oldest, 900 * MS);
    for (const ms of [1000, 1200]) for (const path of [second, third]) density.failed(path, ms * MS);
    const states = (ms: number) => [oldest, second, third, healthy].map((path) => stateOf(density, path, ms)).join();
    expect([states(1299), states(1300)]).toEqual(['dense,dense,dense,idle', 'dense,idle,idle,idle']);
    expect([density.recovered(healthy, 1400 * MS), states(1400)]).toEqual([false, 'dense,idle,idle,idle']);
    expect([density.recovered(oldest, 1500 * MS), states(1500)]).toEqual([true, 'idle,dense,due,idle']);
  });

  it.each([
    [800, 100],
    [4000, 500],
    [16_000, 1000],
  ])('of a first key is, after an outage of %i ms since the last fault, every %i ms', (outageMs, intervalMs) => {
    const density = new ProbeDensity([]);
    const failing = sampled(0);
    density.failed(failing, 1000 * MS);
    density.faultBegan(2000 * MS, false);
    density.advance((2000 + outageMs) * MS);
    density.recovered(failing, (2000 + outageMs) * MS);
    density.advance(20_000 * MS);
    const states = [intervalMs - 1, intervalMs].map((ms) => stateOf(density, sampled(20_000, true), 20_000 + ms));
    expect(states).toEqual(['idle', 'due']);
    expect(stateOf(density, sampled(20_000, true, 'read'), 20_001)).toBe('dense');
  });
});
