import { expect, it } from 'vitest';
import type { Probe } from '../../impl/protocol.ts';
import type { Cluster } from '../model/cluster.ts';
import type { HistoryLine } from '../model/history.ts';
import type { Plan } from '../model/plan.ts';
import { Prober } from './prober.ts';

/** Returns the probes sent in 10 s to a member that never answers, in a plan with one operation `f`. */
function sentWith(f: string, leadMs?: number, faults: readonly { atMs: number }[] = []): Probe[] {
  const sent: Probe[] = [];
  const timers: [number, () => void][] = [];
  let now = 0;
  const cluster: Partial<Cluster> = {
    now: () => now,
    at: (time, callback) => void timers.push([time, callback]),
    probe: (_member, _channel, probes) => void sent.push(...probes),
  };
  const plan = { members: [{ name: 'n1' }], operations: [{ channel: 'kv', f }], faults, operationTimeoutMs: 5000 };
  const probes = { everyMs: 100, members: 1, leadMs, channels: [{ channel: 'kv', keys: 1 }] };
  new Prober(
    plan as unknown as Plan,
    probes,
    cluster as Cluster,
    () => undefined,
    () => true,
  ).begin();
  for (const [time, callback] of timers) {
    now = time;
    if (now <= 10e9) callback();
  }
  return sent;
}

it('sends no probes where clients do not write, even if the plan asks for them', () => {
  expect([sentWith('members'), sentWith('read')]).toEqual([[], []]);
});

it('begins `leadMs` before the first fault, and never without one', () => {
  expect(sentWith('write', 2000, [{ atMs: 20_000 }, { atMs: 11_500 }]).filter(({ f }) => f === 'write')).toHaveLength(
    6,
  );
  expect(sentWith('write', 2000)).toEqual([]);
});

it('halves its rate while 20 probes of a path are unanswered', () => {
  expect(sentWith('write').filter(({ f }) => f === 'write')).toHaveLength(20 + 80 / 2);
});

it('records an outage in which probes were dropped, although the next one is answered at once', () => {
  const lines: HistoryLine[] = [];
  const timers: [number, () => void][] = [];
  let now = 0;
  const cluster: Partial<Cluster> = {
    now: () => now,
    at: (time, callback) => void timers.push([time, callback]),
    probe(_member, _channel, probes) {
      if (now < 1e9 || now >= 2e9) for (const { id } of probes) prober.reply(id, { type: 'ok' }, now + 1e6);
    },
  };
  const plan = {
    members: [{ name: 'n1' }],
    operations: [{ channel: 'kv', f: 'write' }],
    faults: [],
    operationTimeoutMs: 5000,
  };
  const probes = { everyMs: 100, members: 1, channels: [{ channel: 'kv', keys: 1 }] };
  const prober: Prober = new Prober(
    plan as unknown as Plan,
    probes,
    cluster as Cluster,
    (line) => void lines.push(line),
    () => true,
  );
  prober.begin();
  for (const [time, callback] of timers) {
    now = time;
    if (now <= 3e9) callback();
  }
  expect(lines).toContainEqual(expect.objectContaining({ f: 'write', served: false, from: 1e9, until: 2.001e9 }));
});
