import { describe, expect, it } from 'vitest';
import { TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import {
  coveredLength,
  disturbances,
  downtimes,
  firstGapStart,
  plannedDisturbances,
  timingMarginMs,
  unplannedDowntimes,
} from './fault-free-intervals.ts';
import { kill, loss as lossOf, pause, Scenario } from './scenario.testkit.ts';

it('widens a planned fault by the timing slack', () => {
  const loss: PlannedFault = { id: 'l', type: 'loss', links: 'all', probability: 0.1, atMs: 0, untilMs: 900 };
  const { plan } = new TestHistory({ channels: [], faults: [loss] });
  expect(plannedDisturbances(plan, 200, 'n3')).toEqual([[-2e8, 11e8]]);
});

it.each<readonly [string, PlannedFault, number[][]]>([
  ['a kill', kill(['n1'], 1000, 2000), []],
  ['a pause of the excepted member', pause('n3', 1000, 2000), []],
  ['a pause of another member', pause('n1', 1000, 2000), [[1e9, 2e9]]],
  ['a pause that the heal ends', pause('n1', 9000, 12_000), [[9e9, 10e9]]],
  ['a pause from the heal on', pause('n1', 10_000, 12_000), []],
])('finds when %s disturbs the running members', (_, fault, expected) => {
  expect(plannedDisturbances(new TestHistory({ channels: [], faults: [fault] }).plan, 0, 'n3')).toEqual(expected);
});

it('counts a member as down before its first boot, and from the start of a leave', () => {
  const run = new Scenario({ channels: [] }).member('n1', 1000, 'crash').up('n1', 2000).member('n1', 3000, 'leave');
  const { timeline } = run.member('n2', 500, 'crash').replay();
  expect(downtimes(timeline, new Set(['n1']))).toEqual([
    [-Infinity, 0],
    [1e9, 2e9],
    [3e9, Infinity],
  ]);
});

const INTERVALS = [
  [2, 4],
  [7, 9],
] as const;

it.each([
  [0, 20, 2, 0],
  [1, 20, 2, 4],
  [5, 20, 2, 5],
  [0, 13, 4, 9],
  [0, 12, 4, undefined],
])('within %i to %i, the first gap of length %i starts at %s', (from, until, length, expected) => {
  expect(firstGapStart(INTERVALS, from, until, length)).toBe(expected);
});

it('measures intervals only within the run', () => {
  expect(coveredLength([[-5, 1], ...INTERVALS, [10, Infinity]], 8)).toBe(4);
});

it.each([
  ['sim', undefined, 0],
  ['sim', true, 700],
  ['docker', true, 200],
] as const)('on %s, with a real system: %s, fault times are uncertain by %i ms', (cluster, system, marginMs) => {
  const channels = [{ name: 'db', protocol: 'db', settings: {}, system }];
  const { plan } = new Scenario({ channels: [] }, { channels, viewEveryMs: 500 });
  expect(timingMarginMs({ plan, cluster })).toBe(marginMs);
});

describe('planned and recorded disturbances', () => {
  const window = { id: 'f', atMs: 1000, untilMs: 2000 };
  const cut = (...blocks: (readonly [from: string, to: string])[]): PlannedFault => {
    const cuts = blocks.map(([from, to]) => ({ from: from.split(' '), to: to.split(' ') }));
    return { ...window, type: 'partition', shape: 'few', cuts };
  };
  /** Returns the intervals in ms with a margin of 200 ms, after asserting that the plan and the history agree. */
  function intervalsOf(faults: readonly PlannedFault[], except?: string, core?: readonly string[]) {
    const { plan, timeline } = new Scenario({ channels: [], faults, ...(core && { core }) }).replay();
    const recorded = disturbances(plan, timeline, 200, except);
    expect(plannedDisturbances(plan, 200, except)).toEqual(recorded);
    return recorded.map((interval) => interval.map((time) => time / 1e6));
  }

  it.each<readonly [string, boolean, PlannedFault]>([
    ['a partition around n3', false, cut(['n3', 'n1 n2'], ['n1 n2', 'n3'])],
    ['a partition between n1 and n3, written as one block', false, cut(['n1 n3', 'n1 n3'])],
    ['a partition that also separates others', true, cut(['n3', 'n1'], ['n1', 'n2'])],
    ['a partition from n3 and another member', true, cut(['n1 n3', 'n2'])],
    ['a partition to n3 and another member', true, cut(['n1', 'n2 n3'])],
    ['loss on all links', true, lossOf(1000, 2000)],
    ['a pause of n3 and another member', true, { ...window, type: 'pause', targets: ['n1', 'n3'] }],
    ['a member without seeds', false, { ...window, type: 'discovery', mode: 'founder', targets: ['n1'] }],
    ['a Byzantine member', false, { ...window, type: 'byzantine', targets: ['n1'], channel: 'p', behaviour: 'forge' }],
  ])('%s disturbs members other than n3: %s', (_, disturbs, fault) => {
    expect(intervalsOf([fault], 'n3')).toEqual(disturbs ? [[800, 2200]] : []);
  });

  it('last until delayed messages have arrived', () => {
    expect(intervalsOf([{ ...window, type: 'delay', links: 'all', delayMs: 50, jitterMs: 0 }])).toEqual([[800, 2250]]);
  });

  it('end when the members outside the liveness core are isolated', () => {
    const faults = [{ ...cut(['n3', 'n1']), untilMs: 10_000 }, pause('n3', 4000, 10_000)];
    expect(intervalsOf(faults, undefined, ['n1', 'n2'])).toEqual([[800, 4200]]);
    expect(intervalsOf(faults.slice(1), undefined, ['n1', 'n2'])).toEqual([]);
  });
});

it('has no downtime for an immediate restart, or after the end of the run', () => {
  const { timeline } = new Scenario({ channels: [] }).member('n1', 1000, 'crash').up('n1', 1000).finish().replay();
  expect(downtimes(timeline, new Set(['n1']))).toEqual([[-Infinity, 0]]);
});

describe('unplanned downtimes', () => {
  const ONE_BY_ONE = [kill(['n1'], 1000, 2000), kill(['n2'], 3000, 4000)];

  it.each<readonly [string, number, PlannedFault[], number[][]]>([
    ['one by one', 3000, ONE_BY_ONE, []],
    ['one by one', 3500, ONE_BY_ONE, [[3e9, 3.5e9]]],
    ['one by one', 5000, ONE_BY_ONE, [[3e9, 4e9]]],
    ['together', 3500, [kill(['n1', 'n2'], 1000, 4000), kill(['n3'], 6000, 7000)], []],
    ['not at all', 3000, [], []],
  ])(
    'n2 is down from 3 to 4 s; the plan kills n1 and n2 %s, and n1 is back at %i ms',
    (_, backMs, faults, expected) => {
      const run = new Scenario({ channels: [], faults }).member('n1', 1000, 'crash').up('n1', backMs);
      const { plan, timeline } = run.member('n2', 3000, 'crash').up('n2', 4000).replay();
      expect(unplannedDowntimes(plan, timeline).filter(([, until]) => until > 0)).toEqual(expected);
    },
  );
});
