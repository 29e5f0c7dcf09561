/** Times are in ms. The heal is at 10 s. */
import { describe, expect, it } from 'vitest';
import { type ProbesLine, TIMEOUT_ERROR } from '../model/history.ts';
import type { PlannedProbes } from '../model/plan.ts';
import type { Outage } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { TestHistory } from './history.testkit.ts';
import { outagesOf } from './outage-paths.ts';

const MS = 1e6;

function served(fromMs: number, untilMs: number, member = 'n1', key = 0): ProbesLine {
  const [from, until] = [fromMs * MS, untilMs * MS];
  const gap = from === until ? 0 : 50 * MS;
  return { type: 'probes', time: until, member, channel: 'c', f: 'write', key, served: true, from, until, gap };
}

const failed = (...args: Parameters<typeof served>): ProbesLine => ({ ...served(...args), served: false, gap: 0 });

/** The probes of a path that fails in one interval only. */
const failing = (fromMs: number, untilMs: number, member = 'n1', key = 0) => [
  served(0, fromMs, member, key),
  failed(fromMs, untilMs, member, key),
  served(untilMs, 10_000, member, key),
];

const outage = (outageMs: number, low: number, high: number | null, untilMs: number): Outage => ({
  outageMs,
  boundsMs: [low, high],
  untilMs,
});
const NO_OUTAGE: Outage = { outageMs: 0, boundsMs: [0, 0] };

type Op = readonly [member: string, dueMs: number, endMs: number, outcome: 'ok' | 'fail' | 'timeout'];

interface Run {
  readonly ops?: readonly Op[];
  readonly workload?: string;
  readonly probes?: ProbesLine[];
  /** By default, all members and shards are probed from the start. A lead is counted from a fault at 6 s. */
  readonly planned?: Partial<PlannedProbes>;
  readonly write?: (history: TestHistory) => void;
}

function contextOf(history: TestHistory): CheckContext {
  const context = history.context();
  for (const line of history.lines) context.facts.line(line);
  return context;
}

/** Returns the longest outage by member. That of the paths of keys is under `key`. */
function outagesIn({ ops = [], workload = 'register', probes, planned, write }: Run) {
  const history = new TestHistory({
    channels: [],
    faults: [{ id: 'f', type: 'loss', links: 'all', probability: 0.1, atMs: 6000, untilMs: 7000 }],
    probes: probes && {
      everyMs: 50,
      members: 3,
      channels: [{ channel: 'c', keys: 2, coversShards: true }],
      ...planned,
    },
  });
  const ids = ops.map(([member, dueMs, endMs, outcome]) => {
    const op = history.invoke(dueMs, member, workload, 'c', 'write', { key: 'k' });
    if (outcome !== 'timeout') history.complete(endMs, op, outcome);
    else history.add({ type: 'info', time: endMs * MS, process: op, op, member, f: 'write', error: TIMEOUT_ERROR });
    return op;
  });
  write?.(history);
  const context = contextOf(history.phase(10_000, 'heal').end(12_000));
  const evidence = { channel: 'c', workload, ops: ids.reverse(), probes: probes ?? [] };
  const tally = outagesOf<string>(context, [evidence], { boundaries: [], causeOf: (_, member) => member || 'key' });
  return Object.fromEntries([...tally.causes].map((path) => [path, tally.outage(path)]));
}

describe('without probes', () => {
  const ops: Op[] = [
    ['n1', 1000, 1010, 'ok'],
    ['n2', 2000, 2100, 'fail'],
    ['n1', 3000, 3010, 'ok'],
  ];
  const byMember = { n1: NO_OUTAGE, n2: outage(100, 100, null, 2100) };

  it('each member is a path, and so is each key, around a failure', () => {
    expect(outagesIn({ ops })).toEqual({ ...byMember, key: outage(100, 100, 2000, 2100) });
  });

  it('a workload without keys has only the paths of members', () => {
    expect(outagesIn({ ops, workload: 'broadcast' })).toEqual(byMember);
  });

  it.each<[string, Op[], Outage]>([
    ['a timeout after 250 ms is no failure', [['n1', 1000, 1250, 'timeout']], NO_OUTAGE],
    ['a later timeout is a failure', [['n1', 1000, 1251, 'timeout']], outage(251, 251, null, 1251)],
    [
      'operations count in the order in which they ended',
      [
        ['n1', 1000, 3000, 'fail'],
        ['n1', 1900, 2000, 'ok'],
      ],
      outage(1000, 1000, null, 3000),
    ],
    [
      'operations that end together count in the order of their invocation',
      [
        ['n1', 1000, 2000, 'fail'],
        ['n1', 1900, 2000, 'ok'],
      ],
      outage(1000, 1000, 2000, 2000),
    ],
    [
      'an operation is watched beyond the heal',
      [['n1', 9900, 11_000, 'fail']],
      { ...outage(1100, 1100, null, 11_000), lasts: true },
    ],
  ])('%s', (_, each, expected) => {
    expect(outagesIn({ ops: each }).n1).toEqual(expected);
  });

  describe('failures without a success between them', () => {
    const refused = (...timesMs: number[]): Op[] => [
      ['n1', 500, 500, 'ok'],
      ...timesMs.map((ms): Op => ['n1', ms, ms, 'fail']),
      ['n1', 9500, 9500, 'ok'],
    ];
    const faults =
      (...times: readonly (readonly [number, 'start' | 'end'])[]) =>
      (history: TestHistory) => {
        for (const [index, [ms, event]] of times.entries()) history.fault(ms, `f${index >> 1}`, 'loss', event);
      };

    it('are one outage of their member, however sparse, but not of their key', () => {
      expect(outagesIn({ ops: refused(1000, 3000, 8000) })).toEqual({
        n1: outage(7000, 7000, 9000, 8000),
        key: outage(0, 0, 9000, 1000),
      });
    });

    it('stay apart if one fault ended and another began between them', () => {
      const ops = refused(1000, 3000, 8000);
      expect(outagesIn({ ops, write: faults([900, 'start'], [4000, 'end']) }).n1?.outageMs).toBe(7000);
      const write = faults([900, 'start'], [4000, 'end'], [7000, 'start'], [9000, 'end']);
      expect(outagesIn({ ops, write }).n1).toEqual(outage(2000, 2000, 9000, 3000));
    });

    it('stay apart if the member was down between them', () => {
      const write = (history: TestHistory) => history.member('n1', 4000, 'crash').up('n1', 5000, 1, 2);
      expect(outagesIn({ ops: refused(1000, 3000, 8000), write }).n1?.outageMs).toBe(2000);
    });

    it('leave out one that a stall explains', () => {
      const write = (history: TestHistory) => history.add({ type: 'lateness', since: 7e9, time: 8e9, lateMs: 900 });
      expect(outagesIn({ ops: refused(1000, 3000, 8000), write }).n1?.outageMs).toBe(2000);
    });
  });

  it('an operation does not wait before it is sent', () => {
    const write = ({ lines }: TestHistory) => {
      for (const line of lines) if (line.type === 'invoke') Object.assign(line, { planned: line.time - 217 * MS });
    };
    expect(outagesIn({ ops: [['n1', 1000, 1146, 'ok']], write })).toEqual({ n1: NO_OUTAGE });
  });

  it('a member is watched only while it runs', () => {
    const write = (history: TestHistory) => history.member('n2', 2500, 'crash');
    expect(outagesIn({ ops, write }).n2).toEqual(outage(100, 100, 2500, 2100));
  });
});

describe('probes', () => {
  it('are ordered by their end on each path, failures first', () => {
    const probes = [
      served(3300, 10_000),
      served(3000, 3000),
      failed(2100, 3000),
      served(0, 2000),
      served(0, 10_000, 'n1', 1),
    ];
    expect(outagesIn({ probes })).toEqual({ n1: outage(900, 900, 1000, 3000) });
  });

  it('are watched from their planned start, at the members that run then', () => {
    const probes = [failed(4050, 4100), served(4100, 10_000), failed(4000, 4100, 'n2')];
    const write = (history: TestHistory) => history.member('n2', 4000, 'crash');
    expect(outagesIn({ probes, planned: { leadMs: 2000 }, write })).toEqual({ n1: outage(50, 50, 100, 4100) });
  });

  it.each<[string, ProbesLine[], Outage]>([
    [
      'an outage that began more than 250 ms earlier goes on',
      [served(0, 7000), failed(7749, 10_000)],
      { ...outage(2251, 2251, null, 10_000), lasts: true },
    ],
    ['a later failure does not count', [served(0, 7000), failed(7750, 10_000)], NO_OUTAGE],
    ['a gap without failures ends', [served(0, 7000), served(9500, 10_000)], NO_OUTAGE],
    [
      'an outage that ends then counts',
      [served(0, 7800), failed(7800, 7900), served(8000, 10_000)],
      outage(200, 100, 200, 8000),
    ],
    ['a member that starts then is not watched', [served(0, 10_000), served(8100, 10_000, 'n2')], NO_OUTAGE],
  ])('at the final reads, %s', (_, probes, n1) => {
    const write = (history: TestHistory) => history.member('n2', 0, 'crash').up('n2', 8000, 1, 2).phase(8000, 'final');
    expect(outagesIn({ probes, write })).toEqual({ n1 });
  });
});

describe('a sparse path', () => {
  const planned: Partial<PlannedProbes> = {
    channels: [
      { channel: 'other', keys: 1 },
      { channel: 'c', keys: 2, isSparse: true },
    ],
  };
  const successes = [served(1000, 1000, 'n2', 1), served(5000, 5000, 'n2', 1)];

  it('says nothing unless it failed', () => {
    const probes = [served(0, 10_000), ...successes];
    expect(outagesIn({ probes, planned })).toEqual({ n1: NO_OUTAGE });
  });

  it.each<[string, ProbesLine[], number]>([
    ['has a gap without failures', [served(0, 2500), served(3500, 10_000)], 4000],
    ['fails by then', failing(2500, 3500), 2500],
    ['begins to fail then', failing(3000, 3500), 2000],
    ['fails only later', failing(3001, 3500), 4000],
    ['recovers then', failing(2500, 3000), 2500],
    ['has recovered', failing(2500, 2999), 4000],
    ['failed before its last success', failing(500, 3500), 4000],
    ['fails after another', [...failing(2500, 3500), ...failing(2000, 3500, 'n3', 2)], 3000],
  ])('that fails at 3 s has an upper bound that depends on a dense path that %s', (_, dense, high) => {
    const probes = [...dense, ...successes, failed(3000, 4900, 'n2', 1)];
    expect(outagesIn({ probes, planned }).n2).toEqual(outage(2000, 1900, high, 5000));
  });

  it('has no gap if it recovers when the dense path begins to fail', () => {
    const probes = [...failing(5000, 5500), ...successes, failed(5000, 5000, 'n2', 1)];
    expect(outagesIn({ probes, planned }).n2).toBeUndefined();
  });
});

describe('a failed operation among probes', () => {
  const between = (...failures: Op[]): Op[] => [['n2', 4000, 4000, 'ok'], ...failures, ['n2', 7000, 7000, 'ok']];
  const ops = between(['n2', 5000, 5100, 'fail']);
  const COUNTED = outage(100, 100, 3000, 5100);
  const SOME_MEMBERS = { members: 2 };
  const covering = (channel: string): Partial<PlannedProbes> => ({
    channels: ['c', 'other'].map((name) => ({ channel: name, keys: 2, coversShards: name === channel || undefined })),
  });

  it.each<[Partial<PlannedProbes>, Outage | undefined]>([
    [covering('c'), undefined],
    [covering('other'), COUNTED],
    [SOME_MEMBERS, COUNTED],
    [{ leadMs: 1000 }, undefined],
    [{ leadMs: 999 }, COUNTED],
  ])('counts only where or when they do not reach: %j', (planned, expected) => {
    expect(outagesIn({ ops, probes: failing(8000, 8100), planned }).n2).toEqual(expected);
  });

  it('counts if no probe was served', () => {
    const probes = [failed(0, 10_000)];
    expect(outagesIn({ ops: between(['n2', 4500, 5100, 'fail']), probes }).n2).toEqual(outage(600, 600, 3000, 5100));
  });

  it.each<[number, number, Outage | undefined]>([
    [5250, 5300, undefined],
    [5251, 5300, COUNTED],
    [4800, 4850, undefined],
    [4800, 4849, COUNTED],
  ])('does not count within 250 ms of failed probes, here from %i to %i ms', (fromMs, untilMs, expected) => {
    const probes = [...failing(fromMs, untilMs), ...failing(8000, 8100, 'n3')];
    expect(outagesIn({ ops, probes, planned: SOME_MEMBERS }).n2).toEqual(expected);
  });

  it.each<[number, number, Outage]>([
    [4900, 5400, outage(100, 100, 500, 5100)],
    [4900, 5151, outage(151, 100, 251, 5151)],
    [4900, 5150, COUNTED],
    [1000, 2000, COUNTED],
  ])('is bounded by a silence of more than 250 ms around it, here from %i to %i ms', (fromMs, untilMs, expected) => {
    const probes = [served(0, fromMs), served(untilMs, 10_000)];
    expect(outagesIn({ ops, probes, planned: SOME_MEMBERS }).n2).toEqual(expected);
  });

  it.each<[number, number, Outage | undefined]>([
    [4749, 5500, outage(1751, 1751, 3000, 6500)],
    [4750, 5500, undefined],
    [5500, 5500, undefined],
    [5501, 5500, outage(999, 999, 3000, 6500)],
    [5100, 5250, outage(1400, 1400, 3000, 6500)],
    [5100, 5251, undefined],
  ])('that was sent at %i ms may end with probes that fail from 5000 to %i ms', (dueMs, untilMs, expected) => {
    const run = { ops: between(['n2', dueMs, 6500, 'fail']), probes: failing(5000, untilMs), planned: SOME_MEMBERS };
    expect(outagesIn(run).n2).toEqual(expected);
  });

  it('that times out after the probes have recovered prolongs an earlier failure only until then', () => {
    const twice = between(['n2', 4600, 4700, 'fail'], ['n2', 4800, 6500, 'timeout']);
    const run = { ops: twice, probes: failing(5000, 5500), planned: SOME_MEMBERS };
    expect(outagesIn(run).n2).toEqual(outage(900, 900, 3000, 5500));
  });
});

describe('a stall of the host', () => {
  const stall = (fromMs: number, untilMs: number, lateMs: number) => (history: TestHistory) =>
    history.add({ type: 'lateness', since: fromMs * MS, time: untilMs * MS, lateMs });
  const upTo = (high: number | null): Outage => ({ outageMs: 0, boundsMs: [0, high] });

  it.each<[string, Parameters<typeof stall>, number, number, Outage]>([
    ['explains a wait as long as itself', [900, 6000, 5000], 1000, 6170, upTo(5170)],
    ['explains failures in its aftermath', [1000, 2000, 600], 2500, 3250, upTo(750)],
    ['is left out of a far longer outage', [2000, 3000, 600], 1000, 9000, outage(8000, 6000, 8000, 9000)],
    ['explains nothing after its aftermath', [1000, 2000, 600], 3001, 3301, outage(300, 300, 300, 3301)],
    ['that is short explains what it leaves 250 ms of', [1000, 2000, 300], 1100, 1650, upTo(550)],
    ['that is short only takes its time away', [1000, 2000, 300], 1100, 1651, outage(551, 251, 551, 1651)],
  ])('%s, in probes and in operations', (_, stalled, fromMs, untilMs, expected) => {
    const write = stall(...stalled);
    const ops: Op[] = [
      ['n1', fromMs - 1, fromMs, 'ok'],
      ['n1', fromMs, untilMs, 'ok'],
    ];
    expect(outagesIn({ probes: failing(fromMs, untilMs), write })).toEqual({ n1: expected });
    expect(outagesIn({ ops, write }).n1).toEqual(expected);
  });

  it('gives no upper bound to a failure that no success follows', () => {
    expect(outagesIn({ ops: [['n1', 1500, 1500, 'fail']], write: stall(1000, 2000, 600) }).n1).toEqual(upTo(null));
  });

  it('leaves the upper bound of a sparse path', () => {
    const planned: Partial<PlannedProbes> = { channels: [{ channel: 'c', keys: 2, isSparse: true }] };
    const probes = [served(0, 10_000), ...failing(1000, 1900, 'n2', 1)];
    expect(outagesIn({ probes, planned, write: stall(1000, 2000, 900) }).n2).toEqual(upTo(900));
  });

  it('is no outage if no request waited in it', () => {
    const probes = [served(0, 1000), served(6000, 10_000)];
    expect(outagesIn({ probes, write: stall(900, 6000, 5000) })).toEqual({ n1: NO_OUTAGE });
  });
});
