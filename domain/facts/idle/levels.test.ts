/** Three members, whose idle level is measured from 1 s to 5 s. The heal is at 10 s, and the final read at 11 s. */
import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { IdleBaseline } from '../../model/plan.ts';
import type { ResourceUsage } from '../../model/plans/idle.ts';
import type { CheckContext } from '../checker.ts';
import { claim, TestHistory, type TestOptions } from '../history.testkit.ts';
import {
  baselineOf,
  firstDisruptionMs,
  formedAtMs,
  idlingChannels,
  overdueAt,
  peerGrowth,
  settledAt,
} from './assessment.ts';
import { assessLocks, assessUsage } from './resource-levels.ts';
import { assessTraffic } from './traffic-level.ts';

const BASELINE: IdleBaseline = { fromMs: 1000, untilMs: 5000, isQuiet: true, retentionMs: 0 };
const idleWith = (change: Partial<IdleBaseline>) => ({
  idle: { timeoutMs: 4000, baseline: { ...BASELINE, ...change } },
});

function contextOf(
  options: Partial<TestOptions>,
  write?: (history: TestHistory) => void,
  endMs = 15_000,
): CheckContext {
  const history = new TestHistory({ channels: [{ name: 'c', role: 'dissemination' }], ...idleWith({}), ...options });
  history.phase(10_000, 'heal').phase(11_000, 'final');
  write?.(history);
  const context = history.end(endMs).context();
  for (const line of history.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0)))
    context.facts.line(line);
  return context;
}

describe('the baseline', () => {
  const adding = (...names: string[]) => ({ added: names.map((name, place) => ({ name, place })) });
  const loss = (atMs: number, probability: number): { faults: PlannedFault[] } => ({
    faults: [{ id: 'f', type: 'loss', links: 'all', atMs, untilMs: 9000, probability }],
  });

  it.each<[Partial<TestOptions>, string | undefined]>([
    [{ idle: { timeoutMs: 0 } }, 'measures no idle level'],
    [loss(5000, 0.5), undefined],
    [loss(4999, 0.1), 'a fault began before'],
    [{ ...loss(0, 0.15), ...idleWith({ isQuiet: undefined }) }, undefined],
    [{ ...loss(0, 0.16), ...idleWith({ isQuiet: undefined }) }, 'a fault began before'],
    [idleWith({ untilMs: 10_000 }), undefined],
    [idleWith({ untilMs: 10_001 }), 'the load ended before'],
    [{ core: ['n1', 'n2'] }, undefined],
    [{ conditions: { byzantine: ['n1'] } }, 'Byzantine members'],
    [{ conditions: adding('n3') }, undefined],
    [{ conditions: adding('n2', 'n3') }, 'began with one member'],
    [idleWith({ fromMs: 4000 }), undefined],
    [idleWith({ fromMs: 4001 }), 'did not run for a second'],
  ])('of case %# is usable, or says why not', (options, reason) => {
    const context = contextOf(options);
    expect(baselineOf(context)).toEqual(reason ? expect.stringContaining(reason) : context.plan.idle?.baseline);
  });

  it('applies after the final read and the retention time, and grows with the number of peers', () => {
    const retaining = contextOf(idleWith({ retentionMs: 3000 }));
    expect([settledAt(contextOf({})), settledAt(retaining), overdueAt(retaining)]).toEqual([11e9, 13e9, 17e9]);
    expect([peerGrowth(retaining), peerGrowth(contextOf({ conditions: adding('n3') }))]).toEqual([1, 2]);
  });
});

describe('traffic', () => {
  /** Each member sends and receives 10 messages a second before the heal, and then `rateAt` that second. */
  const assess = (rateAt: (second: number) => number, options: Partial<TestOptions> = {}, seconds = 15) => {
    const write = (history: TestHistory): void => {
      for (let second = 0; second < seconds; second++) {
        const sent = { 'c.ping': [second < 10 ? 10 : rateAt(second), 100] } as const;
        const counts = { sent, received: sent, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
        for (const member of history.members)
          history.add({ type: 'traffic', member, life: 1, since: second * 1e9, time: (second + 1) * 1e9, ...counts });
      }
    };
    return assessTraffic(contextOf(options, write, seconds * 1000));
  };
  const busyLead = idleWith({ isQuiet: undefined });
  const loss = {
    faults: [{ id: 'f', type: 'loss', links: 'all', atMs: 5000, untilMs: 10_000, probability: 0.5 }],
  } as const;

  it.each([
    [1000, 15, true],
    [1000, 14, false],
  ])('that stays at %i until %i s is overdue: %s', (rate, seconds, isOverdue) => {
    expect(assess(() => rate, {}, seconds).excesses).toMatchObject([{ resource: 'traffic', cause: 'c', isOverdue }]);
  });

  it('may be twice the idle level plus three messages', () => {
    const options = { ...loss, ...idleWith({ retentionMs: 3000 }) };
    expect(assess(() => 23, options)).toEqual({ checked: 1, excesses: [] });
    const evidence = { idle: { 'c.ping': 10 }, final: { 'c.ping': 24 } };
    expect(assess(() => 24, options).excesses).toMatchObject([
      { evidence, summary: expect.stringContaining('24 or more messages') },
    ]);
  });

  it('must be low for three seconds after a quiet lead, and otherwise for one', () => {
    const dip = (length: number) => (second: number) => (second >= 11 && second < 11 + length ? 10 : 1000);
    expect([2, 3].map((length) => assess(dip(length)).excesses.length)).toEqual([1, 0]);
    expect(assess(dip(1), busyLead).excesses).toEqual([]);
  });

  it('is not checked for a protocol that opts out, or without measurements', () => {
    const channels = [{ name: 'c', role: 'dissemination', claims: [claim('return-to-idle', { strength: 'none' })] }];
    expect(assess(() => 1000, { channels })).toEqual({ checked: 0, excesses: [] });
    expect(assessTraffic(contextOf({})).whyUnchecked).toContain('no traffic was measured');
  });

  it('may stay high while views differ', () => {
    const assessment = assess(() => 1000, { channels: [{ name: 'c', role: 'map', converges: true }] });
    expect(assessment).toEqual({ checked: 0, excesses: [], whyUnchecked: 'the views still differed' });
  });
});

describe('resources', () => {
  const MIB = 2 ** 20;
  const goroutines = (count: number, starts = count) => [{ creator: 'f', waiting: { select: count }, starts }];
  const IDLE = {
    goroutines: goroutines(5),
    descriptors: { files: 5 },
    clients: 0,
    heapBytes: 2 * MIB,
    allocations: {},
  };
  const HEAP_LIMIT = 1.5 * 2 * MIB + 2 * MIB + 5 * 8192;

  /** The final reports are at 14 s and 15 s. */
  function assess(reports: readonly Partial<ResourceUsage>[], writes = 0) {
    const write = (history: TestHistory): void => {
      const report = (time: number, usage: ResourceUsage) =>
        history.add({ type: 'resources', time, member: 'n1', locks: [], usage });
      report(4e9, IDLE);
      for (let i = 0; i < writes; i++) history.invoke(6000, 'n1', 'register', 'c', 'write', i);
      for (const [index, change] of reports.entries()) report((14 + index) * 1e9, { ...IDLE, ...change });
    };
    return assessUsage(contextOf({}, write));
  }

  it.each<[Partial<ResourceUsage>, number, string[]]>([
    [{ goroutines: goroutines(15) }, 0, []],
    [{ goroutines: goroutines(16) }, 0, ['goroutines f']],
    [{ goroutines: goroutines(100, 1) }, 0, []],
    [{ goroutines: goroutines(17), clients: 1 }, 1, []],
    [{ descriptors: { files: 15, sockets: 10 } }, 0, []],
    [{ descriptors: { files: 16 } }, 0, ['descriptors files']],
    [{ descriptors: { files: 16, sockets: 11 } }, 1, ['descriptors sockets']],
    [{ heapBytes: HEAP_LIMIT }, 0, []],
    [{ heapBytes: HEAP_LIMIT + 1, allocations: { small: 1, large: 2 } }, 1, ['heap large']],
    [{ heapBytes: HEAP_LIMIT + 136 * 1024, goroutines: goroutines(6) }, 1, []],
  ])('%j after %i writes exceed %j', (usage, writes, expected) => {
    const { checked, excesses } = assess([usage], writes);
    expect([checked, excesses.map(({ resource, cause }) => `${resource} ${cause}`)]).toEqual([1, expected]);
  });

  it('are in excess only if every final report says so, and overdue after the timeout', () => {
    const high = { descriptors: { files: 99 } };
    const overdue = [[high], [high, high], [{}, high], [high, {}]].map((reports) =>
      assess(reports).excesses.map(({ isOverdue }) => isOverdue),
    );
    expect(overdue).toEqual([[false], [true], [], []]);
  });

  it.each([
    [[12, 15], 2900, [true]],
    [[12, 15], 2899, []],
    [[12, 14], 2000, [false]],
    [[15], 2000, [false]],
  ])('with reports at %j s, a lock wait of %i ms is an overdue deadlock: %j', (times, waitedMs, expected) => {
    const locks = [{ stack: ['f'], reason: 'mutex', count: 1, waitedMs }];
    const { checked, excesses } = assessLocks(
      contextOf({}, (history) => {
        for (const time of times) history.add({ type: 'resources', time: time * 1e9, member: 'n1', locks });
      }),
    );
    expect([checked, excesses.map(({ isOverdue }) => isOverdue)]).toEqual([1, expected]);
  });
});

it('a protocol opts out only by disclaiming this property', () => {
  const channels = [
    { name: 'a', role: 'map', claims: [claim('ghosts', { strength: 'none' }), claim('return-to-idle')] },
    { name: 'b', role: 'map', claims: [claim('ghosts'), claim('return-to-idle', { strength: 'none' })] },
    { name: 'c', role: 'map' },
  ];
  expect(idlingChannels(contextOf({ channels })).map(({ name }) => name)).toEqual(['a', 'c']);
});

it.each([
  [500, 5000, 1000],
  [2500, 5000, 3000],
  [4000, 5000, 4000],
  [4001, 5000, Infinity],
  [500, 4999, Infinity],
])(
  'if n1 and n2 meet at %i ms and n3 starts at %i ms, the idle level is measured from %d ms',
  (atMs, n3Ms, expected) => {
    const alive = { kind: 'status', subjectLife: 1, status: 'alive', incarnation: 0 } as const;
    const context = contextOf({ channels: [{ name: 'c', role: 'membership' }] }, (history) =>
      history
        .observe(atMs, 'n1', 'c', { ...alive, subject: 'n2' })
        .observe(atMs, 'n2', 'c', { ...alive, subject: 'n1' }),
    );
    const members = context.plan.members.map(({ name }) => ({ name, startAtMs: name === 'n3' ? n3Ms : 0 }));
    expect(formedAtMs({ ...context, plan: { ...context.plan, members } }, BASELINE)).toBe(expected);
  },
);

it.each<[PlannedFault, number]>([
  [{ id: 'f', type: 'delay', links: 'all', atMs: 2000, untilMs: 3000, delayMs: 50, jitterMs: 0 }, Infinity],
  [{ id: 'f', type: 'delay', links: 'all', atMs: 2000, untilMs: 3000, delayMs: 51, jitterMs: 0 }, 2000],
  [{ id: 'f', type: 'pause', targets: ['n1'], atMs: 2000, untilMs: 3000 }, 2000],
])('%j may make members send less from %d ms on', (fault, expected) => {
  expect(firstDisruptionMs({ faults: [fault] })).toBe(expected);
});

const growing = (n: number, added: number) => ({
  conditions: { n, added: Array.from({ length: added }, (_, place) => ({ name: `added${place}`, place })) },
});

it.each([
  [1, 0, 1],
  [3, 2, 2],
  [7, 2, 1.5],
])('with %i members, of which %i were added, the number of peers grows by a factor of %d', (n, added, factor) => {
  expect(peerGrowth(contextOf(growing(n, added)))).toBe(factor);
});

it('a cluster that never has more than one member has an idle level', () => {
  expect(baselineOf(contextOf({ members: ['n1'] }))).toEqual(BASELINE);
});

describe('the resources of a cluster that grows from three to five members', () => {
  const MIB = 2 ** 20;
  const goroutines = (count: number) => [{ creator: 'f', waiting: { select: count - 1, sleep: 1 }, starts: count }];
  const IDLE = {
    goroutines: goroutines(5),
    descriptors: { files: 6 },
    clients: 0,
    heapBytes: 4 * MIB,
    allocations: {},
  };
  const LOWER = { ...IDLE, goroutines: goroutines(3), descriptors: {}, heapBytes: MIB };
  const report = (atMs: number, member: string, usage?: ResourceUsage) =>
    ({ type: 'resources', time: atMs * 1e6, member, locks: [], usage }) as const;

  /** Two keys are stored, and a third has been deleted. The final reports are those of n1, and the last is at 15 s. */
  function assess(reports: readonly Partial<ResourceUsage>[], wallErrorMs = 0, restarts = false) {
    const conditions = { ...growing(5, 2).conditions, wallErrorMs };
    const context = contextOf({ conditions, ...idleWith({ dataBytes: 1000 }) }, (history) => {
      history
        .add(report(4000, 'n1', LOWER))
        .add(report(4000, 'n2', IDLE))
        .add(report(15_000, 'n3'));
      for (const [key, value] of Object.entries({ a: 'x', b: 'x', c: '' }))
        history.observe(6000, 'n1', 'c', { kind: 'hold', key, value });
      if (restarts) history.member('n1', 7000, 'crash').up('n1', 8000, 1, 2);
      for (const [index, change] of reports.entries())
        history.add(report(15_001 - reports.length + index, 'n1', { ...IDLE, ...change }));
    });
    return assessUsage(context);
  }

  it('may have twice the goroutines, 14 more, and one for each client and stored item', () => {
    expect(assess([{ goroutines: goroutines(29), clients: 3 }])).toEqual({ checked: 1, excesses: [] });
    expect(assess([{ goroutines: goroutines(30), clients: 3 }]).excesses).toEqual([
      {
        resource: 'goroutines',
        cause: 'f',
        summary: 'n1 kept 30 goroutines that f created, and had 5 when idle. They wait in select and sleep',
        evidence: goroutines(30)[0],
        isOverdue: true,
      },
    ]);
  });

  it('may have a file for each stored item, and for deleted ones if a clock is wrong', () => {
    expect(assess([{ descriptors: { files: 28 } }]).excesses).toEqual([]);
    expect(assess([{ descriptors: { files: 29 } }], 500).excesses).toEqual([]);
    expect(assess([{ descriptors: { files: 29 } }]).excesses).toEqual([
      {
        resource: 'descriptors',
        cause: 'files',
        summary: 'n1 kept 29 files open, and had 6 when idle',
        evidence: { files: 29 },
        isOverdue: true,
      },
    ]);
  });

  it.each([
    [3, 0],
    [6, 1],
    [9, 2],
  ])('may have the heap of %i goroutines, of which %i are workers for stored items', (count, workers) => {
    const limit = 1.5 * 2 * 4 * MIB + 2 * MIB + 8 * 1000 + count * 8192 + workers * 128 * 1024;
    const excesses = (heapBytes: number) => assess([{ heapBytes, goroutines: goroutines(count) }]).excesses.length;
    expect([excesses(limit), excesses(limit + 1)]).toEqual([0, 1]);
  });

  it('name the function that allocated the most, unless the process has restarted', () => {
    const usage = { heapBytes: 20 * MIB, allocations: { small: 2, large: 5, medium: 3 } };
    const summary = 'n1 kept a live heap of 20 MiB, and had 4 MiB when idle';
    const excess = { resource: 'heap', evidence: usage.allocations, isOverdue: true };
    expect(assess([usage]).excesses).toEqual([
      { ...excess, cause: 'large', summary: `${summary}; large allocated the most` },
    ]);
    expect(assess([usage], 0, true).excesses).toEqual([{ ...excess, cause: undefined, summary }]);
  });

  it('stay in excess if the cause changes only for the heap', () => {
    const first = { heapBytes: 20 * MIB, allocations: { a: 2 }, descriptors: { files: 99 } };
    const last = { heapBytes: 20 * MIB, allocations: { b: 2 }, descriptors: { sockets: 99 } };
    expect(assess([first, last]).excesses).toMatchObject([{ resource: 'heap', cause: 'b' }]);
  });

  it('are not checked without an idle level', () => {
    const write = (history: TestHistory) => history.add(report(15_000, 'n1', IDLE));
    expect(assessUsage(contextOf({}, write))).toEqual({ checked: 0, excesses: [] });
    expect(assessUsage(contextOf({ idle: { timeoutMs: 0 } }, write)).whyUnchecked).toBe(
      'the plan measures no idle level',
    );
  });
});

it('a deadlock names the function that locks, and its callers', () => {
  const wait = { stack: ['f', 'g'], reason: 'mutex', count: 2, waitedMs: 3000 };
  const context = contextOf({}, (history) => {
    for (const time of [12e9, 15e9]) history.add({ type: 'resources', time, member: 'n1', locks: [wait] });
  });
  const summary = 'n1 had 2 goroutines stuck in mutex for 3 s: f, called by g';
  expect(assessLocks(context).excesses).toEqual([
    { resource: 'deadlock', cause: 'f', summary, evidence: wait, isOverdue: true },
  ]);
});
