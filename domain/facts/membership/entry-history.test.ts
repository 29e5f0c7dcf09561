/** The entries of views, from each kind of observation. */
import { describe, expect, it } from 'vitest';
import type { MemberStatus, Observation } from '../../../impl/protocol.ts';
import type { Plan } from '../../model/plan.ts';
import { Facts } from '../facts.ts';
import { type TestChannel, TestHistory } from '../history.testkit.ts';
import type { UptimeInterval } from '../timeline/uptimes.ts';
import { ViewSize } from './entries.ts';
import type { EntryHistory } from './entry-history.ts';

const MS = 1e6;
/** What a member observes or, as a number, the life in which it restarts. */
type Step = readonly [atMs: number, member: string, event: Observation | number];

function factsOf(steps: readonly Step[], change: Partial<Plan> = {}, channel: Partial<TestChannel> = {}) {
  const history = new TestHistory({ channels: [{ name: 'c', role: 'membership', ...channel }] });
  for (const [atMs, member, event] of steps) {
    if (typeof event === 'number') history.member(member, atMs, 'crash').up(member, atMs, event);
    else history.observe(atMs, member, 'c', event);
  }
  const { plan, channels, conditions } = history.context();
  const facts = new Facts({ plan: { ...plan, ...change }, channels, conditions });
  for (const line of history.lines) facts.line(line);
  return facts;
}

const entriesOf = (...args: Parameters<typeof factsOf>) => factsOf(...args).entries.get('c') as EntryHistory;
const lives = (byMember: Record<string, number>) => new Map(Object.entries(byMember));

/** Returns the size of the view of each of n1's processes at these times. */
const sizesOf = ({ source }: EntryHistory, ...timesMs: number[]) =>
  source
    ?.sizes()
    .filter(({ observer }) => observer === 'n1')
    .map((size) => timesMs.map((ms) => size.at(ms * MS)));

const status = (subject: string, value: MemberStatus = 'alive', subjectLife = 1) =>
  ({ kind: 'status', subject, subjectLife, status: value, incarnation: 0 }) as const;
const forget = (subject: string): Observation => ({ kind: 'forget', subject });
const entry = (id: string, subject?: string, value: MemberStatus | 'removed' = 'alive') =>
  ({ kind: 'entry', id, subject, status: value }) as const;
const lifecycle = (subject: string, value: 'up' | 'leaving' | 'down' | 'removed', incarnation = 0): Observation => ({
  kind: 'lifecycle',
  subject,
  subjectLife: 1,
  incarnation,
  status: value,
});
const PREFORMED = { hasFormed: true } as const;

describe('the size of a view', () => {
  const uptime: UptimeInterval = {
    life: 1,
    boot: 1,
    from: 0,
    until: 99,
    endedBy: 'end',
    leftAt: undefined,
    pauses: [],
  };

  it('includes the changes until a time', () => {
    const size = new ViewSize('n1', uptime, 3, [30, 10, 20], [50, 40]);
    expect([9, 10, 30, 39, 40, 50].map((time) => size.at(time))).toEqual([3, 4, 6, 6, 5, 4]);
  });

  it.each<[number[], number[], number, number]>([
    [[], [], 3, 0],
    [[10, 20], [], 5, 20],
    [[10, 20, 50], [30, 40], 5, 50],
    [[30], [10, 20, 40], 3, 40],
  ])(
    'of 3 entries, with additions at %j and removals at %j, peaks at %i and last changes at %i',
    (added, removed, max, lastChangeAt) => {
      const size = new ViewSize('n1', uptime, 3, added, removed);
      expect([size.max, size.lastChangeAt]).toEqual([max, lastChangeAt]);
    },
  );
});

describe('the source of entries', () => {
  const STATUS: Step = [100, 'n1', status('n2')];
  const retaining = { retentionMs: () => 1000 };

  it.each<[string, Parameters<typeof factsOf>, boolean]>([
    ['nothing is reported', [[]], false],
    ['the cluster is pre-formed', [[], PREFORMED], true],
    ['a protocol reports statuses', [[STATUS]], true],
    ['a real system reports only statuses', [[STATUS], {}, { isSystem: true }], false],
    ['removals are recorded', [[STATUS], {}, retaining], true],
  ])('when %s', (_, args, exists) => {
    expect(entriesOf(...args).source !== undefined).toBe(exists);
  });

  it('is missing if the history omits the removals of a protocol that forgets members', () => {
    const entries = entriesOf([STATUS], {}, retaining);
    entries.areRemovalsRecorded = false;
    expect(entries.source).toBeUndefined();
  });

  it('is entry lines, else lifecycle lines, else statuses', () => {
    const steps: Step[] = [STATUS, [100, 'n1', lifecycle('n2', 'up')], [100, 'n1', entry('a', 'n2')]];
    const ids = [1, 2, 3].map((count) => {
      const { source } = entriesOf(steps.slice(0, count));
      return [...(source?.ghostsAt(200 * MS, ['n1'], lives({})) ?? [])].map(({ id }) => id);
    });
    expect(ids).toEqual([['n2'], ['n2/1/0'], ['a']]);
  });
});

it('operator steps count unless they were refused or aborted', () => {
  const step = { kind: 'operator', subject: 'n3' } as const;
  const { steps } = entriesOf([
    [100, 'n1', { ...step, fault: 'done' }],
    [200, 'n1', { ...step, fault: 'refused', refused: 'no' }],
    [300, 'n1', { ...step, fault: 'aborted', aborted: true }],
    [400, 'n1', status('n1')],
  ]);
  expect(steps).toMatchObject([{ fault: 'done' }]);
});

it('lifecycle entries last until their removal, or until the observer announces a new incarnation', () => {
  const entries = entriesOf([
    [100, 'n1', lifecycle('n2', 'leaving')],
    [100, 'n1', lifecycle('n3', 'down')],
    [200, 'n1', lifecycle('n3', 'up', 2)],
    [300, 'n1', lifecycle('n3', 'removed')],
    [400, 'n1', status('n1', 'dead')],
    [450, 'n1', { ...status('n1'), kind: 'recall' }],
    [500, 'n1', status('n1')],
  ]);
  expect(sizesOf(entries, 100, 200, 300, 499, 500)).toEqual([[2, 3, 2, 2, 0]]);
  const ghosts = [...(entries.source?.ghostsAt(200 * MS, ['n1'], lives({})) ?? [])];
  expect(ghosts.map((ghost) => `${ghost.id} ${ghost.status}`)).toEqual(['n2/1/0 left', 'n3/1/0 dead', 'n3/1/2 alive']);
});

describe('reported entries', () => {
  const STEPS: Step[] = [
    [100, 'n1', entry('a', 'n2')],
    [150, 'n1', entry('stranger')],
    [200, 'n1', entry('a', 'n2', 'dead')],
    [300, 'n1', entry('b', 'n2')],
    [400, 'n1', entry('a', 'n2', 'removed')],
    [450, 'n1', entry('never', 'n2', 'removed')],
  ];

  it('count in the view of one process from their addition until their removal', () => {
    const entries = entriesOf([...STEPS, [500, 'n1', 2], [600, 'n1', entry('b', 'n2')]]);
    expect(sizesOf(entries, 99, 100, 200, 300, 400, 600)).toEqual([
      [0, 1, 2, 3, 2, 2],
      [0, 0, 0, 0, 0, 1],
    ]);
    expect(entries.reported.viewAt('n1', 600 * MS)).toEqual([
      { id: 'b', subject: 'n2', status: 'alive', time: 600 * MS },
    ]);
  });

  it('are grouped by id for each member that the observer listed', () => {
    const facts = factsOf([...STEPS, [500, 'n3', entry('c', 'n2')]]);
    const changes = facts.entries.get('c')?.reported.changesOf(facts.timeline.actualUptimes.get('n1')?.[0], 'n2');
    expect(changes?.map((each) => each.map(({ time }) => time / MS))).toEqual([[100, 200, 400], [300]]);
  });

  it.each<[number, string | undefined, string[], number]>([
    [99, undefined, [], 0],
    [149, 'a', [], 0],
    [150, 'a', ['stranger'], 1],
    [300, 'b', ['a', 'stranger'], 2],
    [500, 'b', ['stranger'], 2],
  ])('at %i ms have the newest id %s of a running member, and the ghosts %j', (atMs, newest, ghosts, departed) => {
    const { reported } = entriesOf(STEPS);
    const running = lives({ n1: 1, n2: 1 });
    expect(reported.newestIdAt('n2', atMs * MS)).toBe(newest);
    expect([...reported.ghostsAt(atMs * MS, ['n1', 'n3'], running)]).toMatchObject(
      ghosts.map((id) => ({ id, observer: 'n1' })),
    );
    expect(reported.countDeparted(atMs * MS, running)).toBe(departed);
  });

  it('identify a member by the newest of its own entries that is alive', () => {
    const { reported } = entriesOf([
      [100, 'n1', entry('a', 'n2')],
      [200, 'n2', entry('b', 'n2')],
      [300, 'n2', entry('c', 'n2', 'dead')],
      [300, 'n2', entry('a', 'n2')],
      [300, 'n2', entry('other', 'n3')],
    ]);
    expect([reported.selfAt('n2', 300 * MS)?.id, reported.selfAt('n1', 300 * MS)]).toEqual(['b', undefined]);
    const ghosts = [...reported.ghostsAt(300 * MS, ['n2'], lives({ n2: 1, n3: 1 }))];
    expect(ghosts.map(({ id }) => id)).toEqual(['c', 'a']);
  });
});

describe('entries from statuses', () => {
  const STEPS: Step[] = [
    [50, 'n1', status('n1')],
    [60, 'n1', forget('n2')],
    [100, 'n1', status('n2')],
    [200, 'n1', status('n3')],
    [300, 'n1', status('n3', 'dead')],
    [400, 'n1', forget('n3')],
    [450, 'n1', forget('n3')],
    [500, 'n1', forget('n1')],
    [600, 'n1', status('n3', 'alive', 2)],
  ];

  it('include the observer, and each other member from a status until it is forgotten', () => {
    const entries = entriesOf(STEPS);
    expect(sizesOf(entries, 0, 100, 200, 300, 400, 599, 600)).toEqual([[1, 2, 3, 3, 2, 2, 3]]);
    expect(entries.source?.sizes()[0]?.lastChangeAt).toBe(600 * MS);
  });

  it.each<[Observation[], number]>([
    [[forget('n2'), status('n2')], 2],
    [[forget('n2'), forget('n2')], 1],
    [[forget('n2'), status('n2'), forget('n2')], 1],
  ])('follow the order of lines with one time: %j', (observations, size) => {
    const steps = observations.map((observation): Step => [200, 'n1', observation]);
    expect(sizesOf(entriesOf([[100, 'n1', status('n2')], ...steps]), 200)).toEqual([[size]]);
  });

  it('begin with what a restarted process recalls', () => {
    const entries = entriesOf([
      [100, 'n1', 1],
      [150, 'n1', { ...status('n3', 'dead'), kind: 'recall' }],
      [300, 'n1', forget('n3')],
    ]);
    expect(sizesOf(entries, 100, 150, 300)).toEqual([
      [1, 1, 1],
      [1, 2, 1],
    ]);
    expect([...(entries.source?.ghostsAt(200 * MS, ['n1'], lives({})) ?? [])]).toMatchObject([
      { id: 'n3', status: 'dead' },
    ]);
  });

  it('include all members of a pre-formed cluster, but only in the first life', () => {
    const steps: Step[] = [
      [100, 'n1', status('n2', 'dead')],
      [200, 'n1', forget('n3')],
      [300, 'n1', status('n3')],
      [400, 'n1', 2],
      [500, 'n1', status('n2')],
    ];
    expect(sizesOf(entriesOf(steps, PREFORMED), 0, 100, 200, 300, 500)).toEqual([
      [3, 3, 2, 3, 3],
      [1, 1, 1, 1, 2],
    ]);
  });

  it.each<[number, Record<string, number>, [MemberStatus, number] | undefined]>([
    [199, {}, undefined],
    [200, {}, ['alive', 200]],
    [399, {}, ['dead', 300]],
    [400, {}, undefined],
    [600, {}, ['alive', 600]],
    [399, { n3: 1 }, undefined],
    [399, { n3: 2 }, ['dead', 300]],
    [600, { n3: 2 }, undefined],
  ])('at %i ms, with the lives %j, have the ghost %j of n3', (atMs, running, ghost) => {
    const { source } = entriesOf(STEPS);
    expect([...(source?.ghostsAt(atMs * MS, ['n1', 'n2'], lives({ n2: 1, ...running })) ?? [])]).toEqual(
      ghost ? [{ observer: 'n1', id: 'n3', subject: 'n3', status: ghost[0], time: ghost[1] * MS }] : [],
    );
  });

  it.each<[string, Parameters<typeof factsOf>, Record<string, number>, number]>([
    ['all members run', [STEPS], { n1: 1, n2: 1, n3: 1 }, 0],
    ['two listed members are gone', [STEPS], { n1: 1 }, 2],
    ['a member that only listed itself is gone', [STEPS], { n2: 1, n3: 1 }, 0],
    ['an earlier life was listed', [STEPS], { n1: 1, n2: 1, n3: 2 }, 1],
    ['only the current life was listed', [[[100, 'n1', status('n3', 'alive', 2)]]], { n1: 1, n2: 1, n3: 2 }, 0],
    ['statuses name no lives', [[[100, 'n1', status('n3', 'alive', 0)]]], { n1: 1, n3: 2 }, 0],
    ['the cluster was pre-formed', [[], PREFORMED], { n1: 1, n3: 2 }, 2],
  ])('count the departed members if %s', (_, args, running, expected) => {
    expect(entriesOf(...args).source?.countDeparted(900 * MS, lives(running))).toBe(expected);
  });
});
