import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan, PlannedProbes } from '../../domain/model/plan.ts';
import type { Outcome, Probe } from '../../impl/protocol.ts';
import { fakeClock, MS, operation, type PlanChanges, smallPlan } from './fakes.testkit.ts';
import { Prober } from './prober.ts';

/** Returns the probes sent in 10 s to a member that never answers, in a plan with one operation `f`. */
function sentWith(f: string, leadMs?: number, faults: readonly { atMs: number }[] = [], idle?: string[]): Probe[] {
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
    { ...plan, variant: { number: 1, idle } } as unknown as Plan,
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

it('only reads at an idle member', () => {
  expect(new Set(sentWith('write', undefined, [], ['n1']).map(({ f }) => f))).toEqual(new Set(['read']));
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

type Response = readonly [afterMs: number, outcome: Outcome] | undefined;

interface Setup {
  readonly plan?: PlanChanges;
  readonly members?: number;
  readonly channel?: Partial<PlannedProbes['channels'][number]>;
  /** By default no probe is answered. */
  readonly respond?: (ms: number, probe: Probe) => Response;
  /** By the time of a round, in ms: how late it is. */
  readonly lateMs?: Readonly<Record<number, number>>;
}

const OK: Outcome = { type: 'ok' };
const FAIL: Outcome = { type: 'fail', error: 'refused' };
const NO_OP: Outcome = { type: 'fail', error: 'no such key', nothingToDo: true };

/** Probes one key at n1 every 100 ms, with a timeout of 1 s. */
function scenario({ plan, members = 1, channel, respond, lateMs }: Setup = {}) {
  const clock = fakeClock();
  const sent: { readonly ms: number; readonly path: string; readonly id: number }[] = [];
  const lines: HistoryLine[] = [];
  const stopped = new Set<string>();
  const cluster: Partial<Cluster> = {
    now: clock.now,
    at: (time, callback) => clock.at(time + (lateMs?.[time / MS] ?? 0) * MS, callback),
    probe(member, _channel, probes) {
      expect(probes).not.toEqual([]);
      for (const probe of probes) {
        const ms = clock.now() / MS;
        sent.push({ ms, path: `${member} ${probe.f} ${probe.key}`, id: probe.id });
        const response = respond?.(ms, probe);
        if (response !== undefined)
          clock.at((ms + response[0]) * MS, () => prober.reply(probe.id, response[1], clock.now()));
      }
    },
  };
  const prober: Prober = new Prober(
    smallPlan({ operations: [operation(0, 0, 'n1'), operation(1, 0, 'n1', 'write')], ...plan }),
    { everyMs: 100, members, channels: [{ channel: 'c', keys: 1, ...channel }] },
    cluster as Cluster,
    (line) => void lines.push(line),
    (member) => !stopped.has(member),
  );
  prober.begin();
  /** Returns the recorded streaks of writes, in ms. */
  const streaks = (): string[] =>
    lines.flatMap((line) =>
      line.type === 'probes' && line.f === 'write'
        ? `${line.member} ${line.served ? 'served' : 'failed'} ${line.from / MS}-${line.until / MS}`
        : [],
    );
  return {
    prober,
    sent,
    lines,
    stopped,
    streaks,
    runUntil: clock.runUntil,
    /** Returns the start of each round in which the path was probed, in ms. */
    roundsOf: (path: string): number[] => sent.filter((one) => one.path === path).map(({ ms }) => ms - (ms % 100)),
    stopAt(ms: number): string[] {
      clock.runUntil(ms);
      prober.stop(ms * MS);
      return streaks();
    },
  };
}

it.each<[Setup['channel'], number, string]>([
  [{ keys: 2 }, 2, 'n1 write 0, n1 write 1, n1 read 0, n1 read 1, n3 write 2, n3 write 3, n3 read 2, n3 read 3'],
  [{ coversShards: true }, 2, 'n1 write 0, n1 read 0, n3 write 0, n3 read 0'],
  [{ coversShards: true }, 9, [1, 2, 3, 4, 5].map((n) => `n${n} write 0, n${n} read 0`).join(', ')],
  [{ channel: 'other' }, 2, ''],
])('a round of %j at up to %i of 5 members', (channel = {}, members, expected) => {
  const plan = { members: [1, 2, 3, 4, 5].map((index) => ({ name: `n${index}`, startAtMs: 0 })) };
  const { sent, runUntil } = scenario({ plan, channel, members });
  runUntil(100);
  expect(sent.map(({ path }) => path).join(', ')).toBe(expected);
  expect(sent.map(({ id }) => id)).toEqual(sent.map((_, index) => -1 - index));
});

it('skips the rounds that the controller missed, and sends none after the stop', () => {
  const { sent, runUntil, stopAt } = scenario({ lateMs: { 200: 250 } });
  stopAt(650);
  runUntil(1000);
  expect(sent.flatMap(({ ms, path }) => (path === 'n1 read 0' ? ms : []))).toEqual([100, 450, 500, 600]);
});

it('probes a path with a backlog in even rounds', () => {
  const { roundsOf, runUntil } = scenario({ plan: { operationTimeoutMs: 5000 } });
  runUntil(2500);
  expect(roundsOf('n1 write 0').slice(18)).toEqual([1900, 2000, 2200, 2400]);
});

it('records a streak with its path, once', () => {
  const { prober, lines, sent, runUntil, stopAt } = scenario({ respond: () => [10, OK] });
  runUntil(350);
  for (const { id } of sent) prober.reply(id, FAIL, 350 * MS);
  stopAt(380);
  const streak = { type: 'probes', time: 380 * MS, member: 'n1', channel: 'c', key: 0, served: true };
  expect(lines).toEqual(
    ['write', 'read'].map((f) => ({ ...streak, f, from: 110 * MS, until: 310 * MS, gap: 100 * MS })),
  );
});

it.each<[Outcome, string[]]>([
  [FAIL, ['n1 failed 300-310']],
  [{ type: 'info', error: 'timeout' }, ['n1 failed 300-310']],
  [NO_OP, []],
])('the response %j ends a streak of successes', (outcome, between) => {
  const { stopAt } = scenario({ respond: (ms) => [10, ms === 300 ? outcome : OK] });
  expect(stopAt(550)).toEqual(['n1 served 110-210', ...between, 'n1 served 410-510']);
});

it.each<[string, NonNullable<Setup['respond']>, string[]]>([
  [
    'a response within the timeout counts',
    (ms) => (ms === 100 ? [950, OK] : undefined),
    ['n1 failed 100-1050', 'n1 served 1050-1050'],
  ],
  ['a response after the timeout is ignored', (ms) => (ms === 100 ? [1050, OK] : undefined), ['n1 failed 100-1250']],
  [
    'an outage begins with a probe that timed out',
    (ms) => (ms >= 1200 ? [10, OK] : undefined),
    ['n1 failed 100-1210', 'n1 served 1210-1210'],
  ],
  ['one dropped probe is no outage', (ms) => (ms === 200 ? undefined : [10, OK]), ['n1 served 110-1210']],
  [
    'an outage begins with a probe that is sent as the last success arrives',
    (ms) => (ms <= 200 || ms >= 700 ? [ms === 200 ? 100 : 10, OK] : undefined),
    ['n1 served 110-300', 'n1 failed 300-710', 'n1 served 710-1210'],
  ],
])('%s', (_, respond, expected) => {
  expect(scenario({ respond }).stopAt(1250)).toEqual(expected);
});

it.each([
  ['goes down', 450],
  ['is paused', 500],
])('the probes of a member that %s end at %i ms', (what, untilMs) => {
  const { prober, stopped, streaks, roundsOf, runUntil, stopAt } = scenario({ members: 2 });
  runUntil(450);
  stopped.add('n1');
  if (what === 'goes down') prober.memberDown('n1', 450 * MS);
  runUntil(650);
  expect([streaks(), roundsOf('n1 write 0')]).toEqual([[`n1 failed 100-${untilMs}`], [100, 200, 300, 400]]);
  expect(stopAt(680).slice(1)).toEqual(['n2 failed 100-680']);
});

describe('paced probes', () => {
  const channel = { isPaced: true } as const;

  it.each([
    [false, [100, 110]],
    [true, [100]],
  ])('follow a response at once, unless the member is paused (%s)', (isPaused, expected) => {
    const { sent, stopped, runUntil } = scenario({ channel, respond: () => [10, OK] });
    runUntil(105);
    if (isPaused) stopped.add('n1');
    runUntil(190);
    expect(sent.map(({ ms }) => ms)).toEqual(expected);
  });

  it('are repeated after twice the last latency', () => {
    const { roundsOf, runUntil } = scenario({
      channel,
      plan: { variant: { number: 1, idle: ['n1'] } },
      respond: (ms) => (ms === 100 ? [200, OK] : undefined),
    });
    runUntil(1150);
    expect(roundsOf('n1 read 0')).toEqual([100, 300, 700, 1100]);
  });

  it('count dropped probes as failed until 250 ms after the last, if the next success is later', () => {
    const { stopAt } = scenario({
      plan: { operationTimeoutMs: 5000 },
      channel,
      respond: (ms, { f }) => (f === 'read' || ms > 2000 ? [10, OK] : undefined),
    });
    expect(stopAt(2150).slice(0, 2)).toEqual(['n1 failed 100-1350', 'n1 served 2110-2110']);
  });

  // The first write is dropped, and the next is sent 1 s later or after its timeout.
  it.each<[string, number, Response, string]>([
    ['250 ms after the next is sent', 1500, [550, NO_OP], 'n1 failed 100-1350'],
    ['its timeout', 1200, [550, NO_OP], 'n1 failed 100-1300'],
    ['its timeout, if no other is sent', 850, [550, NO_OP], 'n1 failed 100-950'],
  ])('count a dropped probe as failed for %s', (_, operationTimeoutMs, next, expected) => {
    const respond: Setup['respond'] = (ms, { f }) => (f === 'read' ? [10, OK] : ms === 100 ? undefined : next);
    const { runUntil, streaks } = scenario({ plan: { operationTimeoutMs }, channel, respond });
    runUntil(1700);
    expect(streaks()[0]).toBe(expected);
  });
});

describe('sparse probes', () => {
  const channel = { isPaced: true, isSparse: true, keys: 3, coversShards: true } as const;
  const isSecondKey = ({ f, key }: Probe): boolean => f === 'write' && key === 1;

  it('cover the first key in every round, and the others every 2 s, around a fault and after an exit', () => {
    const plan: PlanChanges = { faults: [{ id: 'p', type: 'pause', targets: ['n3'], atMs: 1050, untilMs: 1100 }] };
    const { prober, roundsOf, runUntil } = scenario({ plan, channel, respond: () => [1, OK] });
    runUntil(1050);
    prober.faultsChanged(['kill-1']);
    runUntil(1550);
    prober.memberDown('n3', 1550 * MS);
    runUntil(3650);
    expect(roundsOf('n1 write 1')).toEqual([100, 900, 1100, 1600, 3600]);
    expect(roundsOf('n1 write 0')).toHaveLength(36);
  });

  it('have two slots, which a silent path holds for 250 ms', () => {
    const { sent, runUntil } = scenario({ channel });
    runUntil(450);
    expect(sent.map(({ ms, path }) => `${ms} ${path}`)).toEqual([
      '100 n1 write 0',
      '100 n1 write 1',
      '100 n1 write 2',
      '400 n1 read 1',
      '400 n1 read 2',
    ]);
  });

  it('follow the oldest failure in every round, and probe the other failing paths when it ends', () => {
    const respond: Setup['respond'] = (ms, probe) =>
      isSecondKey(probe) ? [20, ms >= 2000 && ms < 2800 ? FAIL : OK] : [1, OK];
    const { roundsOf, runUntil } = scenario({ channel, members: 2, respond });
    runUntil(3500);
    expect(roundsOf('n1 write 1')).toEqual([100, 2100, 2200, 2300, 2400, 2500, 2600, 2700, 2800]);
    expect(roundsOf('n2 write 1')).toEqual([100, 2100, 2200, 2300, 2800]);
  });

  it('retry a path after 250 ms of silence, and forget the dropped probe after a success', () => {
    const respond: Setup['respond'] = (ms, probe) => (isSecondKey(probe) && ms === 2100 ? undefined : [1, OK]);
    const { roundsOf, stopAt } = scenario({ channel, respond });
    expect(stopAt(3000).filter((streak) => streak.includes('failed'))).toEqual([]);
    expect(roundsOf('n1 write 1')).toEqual([100, 2100, 2400]);
  });

  it('follow the failure at another member once the oldest one is down', () => {
    const respond: Setup['respond'] = (ms, probe) => [1, isSecondKey(probe) && ms >= 2000 ? FAIL : OK];
    const { prober, stopped, roundsOf, runUntil } = scenario({ channel, members: 2, respond });
    runUntil(2650);
    stopped.add('n1');
    prober.memberDown('n1', 2650 * MS);
    runUntil(2950);
    expect(roundsOf('n2 write 1')).toEqual([100, 2100, 2200, 2300, 2700, 2800, 2900]);
  });

  it.each([
    ['a new fault', [3100, 3200, 3300]],
    ['an exit', [3100, 3300]],
  ])('of the first key, which are less frequent after a long outage, after %s', (what, expected) => {
    const respond: Setup['respond'] = (ms, probe) => [1, isSecondKey(probe) && ms < 1500 ? FAIL : OK];
    const { prober, roundsOf, runUntil } = scenario({ channel, respond });
    runUntil(3050);
    if (what === 'an exit') prober.memberDown('n3', 3050 * MS);
    else prober.faultsChanged(['kill-1']);
    runUntil(3350);
    expect(roundsOf('n1 write 0').filter((ms) => ms > 3050)).toEqual(expected);
  });
});
