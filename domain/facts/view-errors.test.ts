import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../impl/protocol.ts';
import type { PlannedMember } from '../model/plan.ts';
import { TestHistory } from './history.testkit.ts';
import { createTimeline } from './timeline.ts';
import { wrongViewIntervals } from './view-errors.ts';
import { ViewHistory } from './views.ts';

const MS = 1e6;

interface Options {
  readonly isPreformed?: boolean;
  readonly ignored?: readonly string[];
  readonly sinceMs?: number;
  /** Further members of the plan. */
  readonly later?: readonly PlannedMember[];
}

class PairFixture extends TestHistory {
  constructor() {
    super({ channels: [], members: ['n1', 'n2'] });
  }

  marks(
    atMs: number,
    observer: string,
    subject: string,
    status: MemberStatus,
    subjectLife = 1,
    kind: 'status' | 'recall' = 'status',
  ): this {
    return this.observe(atMs, observer, 'swim', { kind, subject, subjectLife, status, incarnation: 0 });
  }

  /** Returns the intervals in ms. */
  wrong({ isPreformed = false, ignored = [], sinceMs = 0, later = [] }: Options = {}): number[][] {
    const members = [...this.plan.members, ...later];
    const timeline = createTimeline({ ...this.plan, members });
    const views = new ViewHistory(timeline, isPreformed);
    for (const line of this.lines) {
      timeline.line(line);
      if (line.type === 'observe' && (line.kind === 'status' || line.kind === 'recall')) views.add(line);
    }
    const intervals = wrongViewIntervals(views, timeline, members, new Set(ignored), sinceMs * MS);
    return intervals.map(([from, until]) => [from / MS, until / MS]);
  }
}

type Scenario = (test: PairFixture) => PairFixture;

/** The two members know each other from 20 ms on. */
const formed = (life = 1) =>
  new PairFixture().marks(10, 'n1', 'n2', 'alive', life).marks(20, 'n2', 'n1', 'alive', life);
const BOOTSTRAP = [0, 20];

describe('views are wrong', () => {
  it.each<[string, Scenario, number[][]]>([
    ['until the members know each other', (test) => test, []],
    [
      'while a running member is suspected',
      (test) => test.marks(100, 'n1', 'n2', 'suspect').marks(200, 'n1', 'n2', 'alive'),
      [[100, 200]],
    ],
    ['while a running member is marked dead', (test) => test.marks(100, 'n1', 'n2', 'dead'), [[100, Infinity]]],
    [
      'until a member that was marked dead crashes',
      (test) => test.marks(60, 'n1', 'n2', 'dead').member('n2', 100, 'crash'),
      [[60, 100]],
    ],
    [
      'until a crashed member is marked dead',
      (test) => test.member('n2', 100, 'crash').marks(200, 'n1', 'n2', 'suspect').marks(300, 'n1', 'n2', 'dead'),
      [[100, 300]],
    ],
    [
      'from the start of a leave until it is known',
      (test) => test.member('n2', 100, 'leave').member('n2', 150, 'stop').marks(300, 'n1', 'n2', 'left'),
      [[100, 300]],
    ],
    [
      'only until their observer leaves',
      (test) =>
        test
          .marks(50, 'n2', 'n1', 'suspect')
          .member('n2', 100, 'leave')
          .marks(100, 'n1', 'n2', 'left')
          .marks(150, 'n2', 'n1', 'alive'),
      [[50, 100]],
    ],
    [
      'until a restarted member knows the others again',
      (test) => test.member('n2', 100, 'crash').up('n2', 200, 1, 2).marks(230, 'n2', 'n1', 'alive'),
      [[100, 230]],
    ],
    [
      'only during the downtime of a member that recalls the others',
      (test) => test.member('n2', 100, 'crash').up('n2', 200, 1, 2).marks(200, 'n2', 'n1', 'alive', 1, 'recall'),
      [[100, 200]],
    ],
  ])('%s', (_, scenario, intervals) => {
    expect(scenario(formed()).end(1000).wrong()).toEqual([BOOTSTRAP, ...intervals]);
  });

  it.each([
    ['until a new life is listed, if statuses name lives', 1, 260],
    ['only until a new life knows the others, if statuses name no lives', 0, 230],
  ])('%s', (_, life, untilMs) => {
    const test = formed(life).member('n2', 100, 'crash').up('n2', 200, 2);
    test.marks(230, 'n2', 'n1', 'alive', life).marks(260, 'n1', 'n2', 'alive', 2 * life);
    expect(test.wrong()).toEqual([BOOTSTRAP, [100, untilMs]]);
  });

  it("from a member's planned start until it is known, unless it never starts", () => {
    const later = [{ name: 'n3', startAtMs: 50 }];
    expect(formed().wrong({ later })).toEqual([BOOTSTRAP]);
    const test = formed().up('n3', 80);
    for (const other of ['n1', 'n2']) test.marks(85, 'n3', other, 'alive').marks(90, other, 'n3', 'alive');
    expect(test.wrong({ later })).toEqual([BOOTSTRAP, [50, 90]]);
  });

  it('neither at nor about an ignored member', () => {
    const test = formed().marks(100, 'n1', 'n2', 'dead').marks(100, 'n2', 'n1', 'dead');
    expect(test.wrong({ ignored: ['n2'] })).toEqual([]);
  });

  it('only in intervals that end after the given time', () => {
    expect([19, 20].map((sinceMs) => formed().wrong({ sinceMs }))).toEqual([[BOOTSTRAP], []]);
  });

  it('for no time if a suspicion is refuted immediately', () => {
    expect(formed().marks(100, 'n1', 'n2', 'suspect').marks(100, 'n1', 'n2', 'alive').wrong()).toEqual([BOOTSTRAP]);
  });

  it('in the union of all intervals, also if there are more than a thousand', () => {
    const test = new PairFixture();
    const suspects = (observer: string, subject: string, [fromMs, untilMs]: readonly [number, number]) =>
      test.marks(fromMs, observer, subject, 'suspect').marks(untilMs, observer, subject, 'alive');
    const many = Array.from({ length: 1030 }, (_, at) => [100 + 10 * at, 104 + 10 * at] as const);
    for (const interval of many) suspects('n1', 'n2', interval);
    for (const interval of [
      [50, 60],
      [101, 103],
      [112, 116],
      [126, 128],
      [139, 142],
    ] as const)
      suspects('n2', 'n1', interval);
    const first = [
      [50, 60],
      [100, 104],
      [110, 116],
      [120, 124],
      [126, 128],
      [130, 134],
      [139, 144],
    ];
    expect(test.wrong({ isPreformed: true })).toEqual([...first, ...many.slice(5)]);
  });
});

describe('views of a pre-formed cluster are wrong', () => {
  const losesState = (test: PairFixture) => test.member('n2', 100, 'crash').up('n2', 200, 2);

  it.each<[string, Scenario, number[][]]>([
    ['at no time if nothing happens', (test) => test, []],
    [
      'while a running member is suspected',
      (test) => test.marks(100, 'n1', 'n2', 'suspect').marks(200, 'n1', 'n2', 'alive'),
      [[100, 200]],
    ],
    ['after a crash that nobody reports', (test) => test.member('n2', 100, 'crash'), [[100, Infinity]]],
    ['while nobody reports a new life', (test) => losesState(test).marks(230, 'n2', 'n1', 'alive'), [[100, Infinity]]],
    [
      'while a new life reports nobody',
      (test) => losesState(test).marks(230, 'n1', 'n2', 'alive', 2),
      [[100, Infinity]],
    ],
  ])('%s', (_, scenario, intervals) => {
    expect(scenario(new PairFixture()).end(1000).wrong({ isPreformed: true })).toEqual(intervals);
  });
});
