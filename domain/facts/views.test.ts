import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { TestHistory } from './history.testkit.ts';
import type { Crash } from './timeline/uptimes.ts';
import { createTimeline } from './timeline.ts';
import { entryAt, staleViewLines, type ViewEntry, ViewHistory } from './views.ts';

const MS = 1e6;
const ON_N1 = { targets: ['n1'], restart: 'with-state', atMs: 100, untilMs: 400 } as const;
const FAULTS: readonly PlannedFault[] = [
  { id: 'restart', type: 'restart', graceMs: 50, ...ON_N1 },
  { id: 'host', type: 'host-failure', ...ON_N1 },
];

const entry = (atMs: number, status: MemberStatus, life = 1, incarnation = 0): ViewEntry => ({
  time: atMs * MS,
  life,
  status,
  incarnation,
});

/** The subject is n1, and the observer is n2 unless another is given. */
class ViewFixture extends TestHistory {
  constructor() {
    super({ channels: [], faults: FAULTS });
  }

  marks(atMs: number, status: MemberStatus, subjectLife = 1, observer = 'n2', incarnation = 0): this {
    return this.observe(atMs, observer, 'swim', { kind: 'status', subject: 'n1', subjectLife, status, incarnation });
  }

  recalls(atMs: number): this {
    return this.observe(atMs, 'n2', 'swim', {
      kind: 'recall',
      subject: 'n1',
      subjectLife: 1,
      status: 'alive',
      incarnation: 0,
    });
  }

  restarts(member: string, crashMs: number, upMs: number, life = 1): this {
    return this.member(member, crashMs, 'crash').up(member, upMs, life);
  }

  views(isPreformed?: boolean): ViewHistory {
    const timeline = createTimeline(this.plan);
    const views = new ViewHistory(timeline, isPreformed);
    for (const line of this.lines) {
      timeline.line(line);
      if (line.type === 'observe' && (line.kind === 'status' || line.kind === 'recall')) views.add(line);
    }
    return views;
  }
}

type Scenario = (test: ViewFixture) => ViewFixture;

describe('view logs', () => {
  it('keep the entries of one observer and subject in order', () => {
    const test = new ViewFixture();
    const times = [10, 20, 30, 40, 50, 60];
    for (const atMs of times) test.marks(atMs, 'alive');
    const views = test.views();
    expect(views.logs).toEqual([
      { observer: 'n2', subject: 'n1', uptimeIndex: 0, entries: times.map((atMs) => entry(atMs, 'alive')) },
    ]);
    expect(views.of('n3', 'n1', 0)).toBeUndefined();
  });

  it('are separate for each boot, and carry the last entry over within a life', () => {
    const test = new ViewFixture().marks(10, 'alive').marks(20, 'suspect');
    test.restarts('n2', 100, 200).recalls(200).restarts('n2', 300, 400).marks(410, 'dead');
    const views = test.restarts('n2', 500, 600, 2).marks(610, 'alive').views();
    const logs = [0, 1, 2, 3].map((index) => views.of('n2', 'n1', index));
    expect(logs.map((log) => [log?.before, log?.recalled, log?.entries])).toEqual([
      [undefined, undefined, [entry(10, 'alive'), entry(20, 'suspect')]],
      [entry(20, 'suspect'), entry(200, 'alive'), []],
      [entry(20, 'suspect'), undefined, [entry(410, 'dead')]],
      [undefined, undefined, [entry(610, 'alive')]],
    ]);
    expect(views.of('n2', 'n1', 4)).toBeUndefined();
  });

  it("take a status without a life for one about the subject's current life", () => {
    const views = new ViewFixture().restarts('n1', 100, 200, 3).marks(210, 'alive', 0).marks(220, 'dead', 2).views();
    expect(views.logs[0]?.entries).toEqual([entry(210, 'alive', 3), entry(220, 'dead', 2)]);
  });

  it.each<[string, Scenario, boolean]>([
    ["another member's life", (test) => test.marks(10, 'alive').marks(20, 'dead', 0), true],
    ['no life', (test) => test.marks(10, 'alive', 0), false],
    ["only the observer's own life", (test) => test.marks(10, 'alive', 1, 'n1'), false],
  ])('show whether lives are reported, if statuses name %s', (_, scenario, reportsLives) => {
    expect(scenario(new ViewFixture()).views().reportsLives).toBe(reportsLives);
  });
});

describe('view logs of a pre-formed cluster', () => {
  it('begin with all other members alive', () => {
    const views = new ViewFixture().marks(10, 'suspect').views(true);
    expect(views.of('n2', 'n1', 0)?.entries).toEqual([entry(0, 'alive'), entry(10, 'suspect')]);
    expect(views.of('n2', 'n3', 0)).toEqual({
      observer: 'n2',
      subject: 'n3',
      uptimeIndex: 0,
      entries: [entry(0, 'alive')],
    });
    expect(views.of('n2', 'n2', 0)).toBeUndefined();
    expect(new ViewFixture().views(true).reportsLives).toBe(true);
  });

  it.each<[string, Scenario]>([
    ['in a later life', (test) => test.restarts('n2', 100, 200, 2)],
    ['after a boot with a log of its own', (test) => test.marks(10, 'suspect').restarts('n2', 100, 200)],
    ['if the entry was recalled', (test) => test.restarts('n2', 100, 200).recalls(200)],
  ])('begin empty %s', (_, scenario) => {
    const views = scenario(new ViewFixture()).marks(210, 'dead').views(true);
    expect(views.of('n2', 'n1', 1)?.entries).toEqual([entry(210, 'dead')]);
  });
});

describe('suspicionPeriods', () => {
  const periodsOf = (views: ViewHistory) =>
    views
      .suspicionPeriods()
      .map(({ first, dead, end }) => [first, dead, end].map((each) => (each === undefined ? null : each.time / MS)));

  it('last from the first other status until the member is alive again', () => {
    const test = new ViewFixture()
      .marks(5, 'alive')
      .marks(10, 'suspect')
      .marks(20, 'dead')
      .marks(30, 'dead')
      .marks(40, 'alive');
    test.marks(50, 'suspect').marks(60, 'alive').marks(70, 'left');
    expect(periodsOf(test.views())).toEqual([
      [10, 20, 40],
      [50, null, 60],
      [70, null, null],
    ]);
  });

  it('end with any status of a later life', () => {
    const test = new ViewFixture().marks(10, 'suspect', 2).marks(15, 'suspect', 1).marks(20, 'dead', 3);
    expect(periodsOf(test.views())).toEqual([
      [10, null, 20],
      [20, 20, null],
    ]);
  });

  it("skip a member's view of itself", () => {
    expect(periodsOf(new ViewFixture().marks(10, 'left', 1, 'n1').views())).toEqual([]);
  });

  it('include a line that is added after they were read', () => {
    const views = new ViewFixture().marks(10, 'suspect').views();
    expect(periodsOf(views)).toEqual([[10, null, null]]);
    const status = { kind: 'status', subject: 'n1', subjectLife: 1, status: 'alive', incarnation: 1 } as const;
    views.add({ type: 'observe', time: 20 * MS, member: 'n2', life: 1, channel: 'swim', ...status });
    expect(periodsOf(views)).toEqual([[10, null, 20]]);
  });
});

describe('crashes', () => {
  it.each([
    [1, 300, Infinity],
    [0, 300, 300],
    [0, 100, 100],
  ])(
    'with statuses about life %d, a restart without state at %d ms ends the downtime at %d ms',
    (life, upMs, untilMs) => {
      const views = new ViewFixture().marks(10, 'alive', life).restarts('n1', 100, upMs, 2).views();
      expect(views.crashes()).toMatchObject([{ member: 'n1', at: 100 * MS, until: untilMs * MS }]);
    },
  );

  it('exclude planned restarts', () => {
    const test = new ViewFixture()
      .fault(100, 'restart', 'restart', 'start')
      .restarts('n1', 100, 200)
      .member('n3', 300, 'crash');
    expect(test.views().crashes()).toMatchObject([{ member: 'n3', until: Infinity }]);
  });

  it.each<[number, MemberStatus, boolean, boolean]>([
    [1, 'alive', false, true],
    [1, 'suspect', false, true],
    [1, 'dead', false, false],
    [1, 'left', false, false],
    [2, 'alive', true, true],
    [2, 'suspect', true, true],
    [2, 'dead', true, true],
    [2, 'left', true, true],
    [3, 'alive', true, true],
  ])(
    'of life 2 and an entry of life %d that is %s: covered %s, covered without lives %s',
    (life, status, ...expected) => {
      const crash: Crash = { member: 'n1', life: 2, at: 100 * MS, since: 100 * MS, until: Infinity };
      const known = entry(10, status, life);
      const covered = [true, false].map((reportsLives) => new ViewFixture().views(reportsLives).covers(known, crash));
      expect(covered).toEqual(expected);
    },
  );
});

describe('isAboutEarlierBoot', () => {
  it.each([
    [200, 50, 2, false],
    [200, 200, 4, true],
    [200, 200, 5, false],
    [210, 209, 4, false],
    [210, 300, 4, true],
  ])(
    'if a restarted member reports incarnation 5 at %d ms, an entry at %d ms with incarnation %d gives %s',
    (selfMs, atMs, incarnation, expected) => {
      const test = new ViewFixture()
        .marks(0, 'alive', 1, 'n1', 3)
        .restarts('n1', 100, 200)
        .marks(selfMs, 'alive', 1, 'n1', 5);
      expect(test.views().isAboutEarlierBoot('n1', entry(atMs, 'dead', 1, incarnation))).toBe(expected);
    },
  );

  it('is false if the member does not report its own incarnation', () => {
    expect(new ViewFixture().restarts('n1', 100, 200).views().isAboutEarlierBoot('n1', entry(300, 'dead'))).toBe(false);
  });
});

describe('entries at a time', () => {
  const entries = [
    ...[10, 20, 30, 40, 50].map((atMs) => entry(atMs, 'alive')),
    entry(60, 'suspect'),
    entry(70, 'dead'),
  ];
  const log = { observer: 'n2', subject: 'n1', entries };
  const statusLine = (atMs: number, status: MemberStatus) => ({
    type: 'observe',
    time: atMs * MS,
    member: 'n2',
    kind: 'status',
    subject: 'n1',
    subjectLife: 1,
    status,
    incarnation: 0,
  });
  const viewLine = (atMs: number, status: string) => ({ type: 'view', time: atMs * MS, member: 'n2', n1: status });

  it('include one made at that time', () => {
    expect([9, 59, 60].map((atMs) => entryAt(entries, atMs * MS))).toEqual([
      undefined,
      entry(50, 'alive'),
      entry(60, 'suspect'),
    ]);
  });

  it('make a witness of the last five, and of the view at the deadline', () => {
    const alive = [20, 30, 40, 50].map((atMs) => statusLine(atMs, 'alive'));
    expect(staleViewLines(log, 60 * MS)).toEqual([...alive, statusLine(60, 'suspect'), viewLine(60, 'suspect')]);
    expect(staleViewLines(log, 5 * MS, 10 * MS)).toEqual([statusLine(10, 'alive'), viewLine(5, 'unknown')]);
  });
});
