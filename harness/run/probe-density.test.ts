import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { CheckContext } from '../../domain/facts/checker.ts';
import { outagesOf } from '../../domain/facts/outage-paths.ts';
import { Stalls } from '../../domain/facts/timeline/stalls.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { ProbesLine } from '../../domain/model/history.ts';
import type { Plan, PlannedProbes } from '../../domain/model/plan.ts';
import type { Probe } from '../../impl/protocol.ts';
import { Prober } from './prober.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

const MEMBERS = ['n1', 'n2', 'n3'];
const FAULT_MS = 4030;

/**
 * Probes 3 members for 20 s, and returns the bounds of the write outage. A probe that `fails` gets an error, or with
 * `isSilent` nothing.
 */
function measure(
  fails: (nowMs: number, key: number) => boolean,
  { isSilent = false, isReplicated = false, isSparse = true, steps = [] as string[] } = {},
) {
  const lines: ProbesLine[] = [];
  let sent = 0;
  const now = () => Date.now() * 1e6;
  const respond = ({ id, key, isOptional }: Probe): void => {
    if (isReplicated && isOptional)
      return void setTimeout(() => prober.reply(id, { type: 'fail', error: 'same key', nothingToDo: true }, now()));
    const hasFailed = fails(Date.now(), key);
    if (!(hasFailed && isSilent))
      setTimeout(() => prober.reply(id, hasFailed ? { type: 'fail', error: 'down' } : { type: 'ok' }, now()), 2);
    sent++;
  };
  const cluster: Partial<Cluster> = {
    now,
    at: (time, callback) => void setTimeout(callback, (time - now()) / 1e6),
    probe: (_member, _channel, probes) => probes.forEach(respond),
  };
  const channel = { channel: 'kv', keys: 4, isPaced: true, ...(isSparse && { isSparse }) } as const;
  const probes: PlannedProbes = { everyMs: 100, members: 3, leadMs: 700, channels: [channel] };
  const plan = {
    members: MEMBERS.map((name) => ({ name })),
    operations: [{ channel: 'kv', f: 'write' }],
    faults: [{ atMs: FAULT_MS }],
    ...(steps.length > 0 && {
      steps: steps.map((step, at) => ({ type: 'inject', step, repetition: [at + 1], faults: [`f${at}`] })),
    }),
    operationTimeoutMs: 5000,
    probes,
  } as unknown as Plan;
  const record = (line: unknown): void => void lines.push(line as ProbesLine);
  const prober: Prober = new Prober(plan, probes, cluster as Cluster, record, () => true);
  prober.begin();
  for (let at = 0; at < Math.max(1, steps.length); at++)
    setTimeout(() => prober.faultsChanged([`f${at}`]), FAULT_MS + 1000 * at);
  vi.advanceTimersByTime(20_050);
  prober.stop(now());
  const actualUptimes = new Map(MEMBERS.map((name) => [name, [{ from: 0, until: Infinity, pauses: [] }]]));
  const context = {
    plan,
    timeline: { actualUptimes, stalls: new Stalls(), lastTime: now(), faults: [] },
    facts: { steps: { checks: [] } },
  } as unknown as CheckContext;
  const evidence = { channel: 'kv', workload: 'register', ops: [], probes: lines.filter(({ f }) => f === 'write') };
  const [low = 0, high] =
    outagesOf(context, [evidence], { boundaries: [], causeOf: () => undefined }).outage()?.boundsMs ?? [];
  return { low, high: high ?? Infinity, sent };
}

describe('a fault that a step repeats every second', () => {
  const steps = Array<string>(15).fill('1.1');
  const during = (fault: number, ms: number) => (nowMs: number) => {
    const sinceMs = nowMs - FAULT_MS - 1000 * fault - 120;
    return sinceMs >= 0 && sinceMs < ms;
  };

  it('is probed less often once it has proved harmless', () => {
    expect(measure(() => false, { steps }).sent).toBeLessThan(800);
  });

  it('takes no skipped probe for an outage', () => {
    const { low, sent } = measure(() => false, { steps, isReplicated: true });
    expect([low, sent < 450]).toEqual([0, true]);
  });

  it('shows an outage of half a second in any repetition', () => {
    const { low, high } = measure(during(10, 510), { steps });
    expect([low > 0, low <= 510, high >= 510]).toEqual([true, true, true]);
  });

  it.each([
    ['the third repetition', 2, steps],
    ['the first fault of another step', 10, steps.with(10, '1.2')],
  ])('shows a brief outage in %s', (_, fault, steps) => {
    const { low, high } = measure(during(fault, 210), { steps });
    expect([low >= 100, high <= 410]).toEqual([true, true]);
  });

  it('is probed densely again after an outage', () => {
    const { low } = measure((nowMs) => during(6, 510)(nowMs) || during(8, 710)(nowMs), { steps });
    expect(low).toBeGreaterThan(590);
  });
});

describe('the last of four different faults in a repeat', () => {
  const [steps, lastMs] = [['1.1', '1.2', '1.3', '1.4'], FAULT_MS + 3000];
  const within = (nowMs: number, fromMs: number, ms: number) => nowMs >= fromMs && nowMs < fromMs + ms;

  it('is probed less often as time passes without an outage', () => {
    const { sent } = measure(() => false, { steps });
    vi.setSystemTime(0);
    expect(sent).toBeLessThan(measure(() => false, { steps: steps.slice(1) }).sent * 0.7);
  });

  it('has bounds that enclose a late outage, whose end is exact', () => {
    const { low, high } = measure((nowMs) => within(nowMs, lastMs + 5000, 2000), { steps });
    expect([low > 1400, low <= 2000, high >= 2000, high - low <= 620]).toEqual([true, true, true, true]);
  });

  it('is probed densely if an earlier one caused an outage', () => {
    const fails = (nowMs: number) => within(nowMs, FAULT_MS, 600) || within(nowMs, lastMs + 5000, 2000);
    const { low, high } = measure(fails, { steps });
    expect(high - low).toBeLessThanOrEqual(220);
  });
});

const SHARDS = { 'a first key': (key: number) => key % 3 === 1, 'no first key': (key: number) => key === 6 };
const CASES = Object.keys(SHARDS).flatMap((shard) =>
  [600, 2450, 12_000].flatMap((ms) =>
    [false, true].map((isSilent) => ({ shard: shard as keyof typeof SHARDS, ms, isSilent })),
  ),
);

it.each(CASES)('bounds an outage of $ms ms in a shard with $shard (silent: $isSilent)', ({ shard, ms, isSilent }) => {
  const fails = (nowMs: number, key: number) => SHARDS[shard](key) && nowMs >= FAULT_MS && nowMs < FAULT_MS + ms;
  const { low, high } = measure(fails, { isSilent });
  // A dropped probe counts as failed until a later one is sent.
  expect(low).toBeLessThanOrEqual(ms + (isSilent ? 250 : 0));
  expect(high).toBeGreaterThanOrEqual(ms);
  vi.setSystemTime(0);
  const dense = measure(fails, { isSilent, isSparse: false });
  expect(high - low).toBeLessThanOrEqual(dense.high - dense.low + (shard === 'a first key' ? 10 : 110));
});

it('finds no outage if nothing fails', () => {
  expect(measure(() => false)).toMatchObject({ low: 0, high: 0 });
});

it('takes no two chance failures of a sparse key for an outage', () => {
  const { low } = measure((nowMs, key) => key === 5 && nowMs % 200 >= 100);
  expect(low).toBeLessThan(100);
});

it('needs a fifth of the requests of dense probes during a long outage', () => {
  const fails = (nowMs: number, key: number) => key % 3 > 0 && nowMs >= FAULT_MS && nowMs < 16_000;
  const { sent } = measure(fails);
  vi.setSystemTime(0);
  expect(sent).toBeLessThan(measure(fails, { isSparse: false }).sent / 5);
});
