import { expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { TestHistory } from '../history.testkit.ts';
import { blocksLinks, Separations } from './separations.ts';

const MS = 1e6;
const span = (fromMs: number, untilMs: number) => ({ from: fromMs * MS, until: untilMs * MS });
const cuts = [{ from: ['n1', 'n4'], to: ['n2'] }];
const PARTITION: PlannedFault = { id: 'p', type: 'partition', shape: 'chosen', cuts, atMs: 2000, untilMs: 4000 };
const loss = (probability: number): PlannedFault => ({
  id: `loss ${probability}`,
  type: 'loss',
  links: 'all',
  probability,
  atMs: 6000,
  untilMs: 7000,
});

function separationsOf(faults: readonly PlannedFault[], write?: (history: TestHistory) => void): Separations {
  const history = new TestHistory({ channels: [], members: ['n1', 'n2', 'n3', 'n4'], faults });
  for (const { id, type, atMs, untilMs } of faults)
    history.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  write?.(history);
  const { plan, facts, timeline } = history.context();
  for (const line of history.lines) facts.line(line);
  return new Separations(plan, timeline);
}

it('a link is blocked by a partition, or by the loss of more than half of its packets', () => {
  expect([PARTITION, loss(0.51), loss(0.5)].map(blocksLinks)).toEqual([true, true, false]);
  expect(separationsOf([PARTITION, loss(0.51)]).partitions).toEqual([
    { window: { id: 'p', kind: 'partition', ...span(2000, 4000) }, cuts },
  ]);
});

it.each([
  ['n1', 'n2', 0, 9000, [span(2000, 4000), span(6000, 7000)]],
  ['n2', 'n1', 0, 2000, [span(2000, 4000)]],
  ['n1', 'n2', 0, 1999, []],
  ['n1', 'n2', 3999, 5000, [span(2000, 4000)]],
  ['n1', 'n2', 4000, 5000, []],
  ['n1', 'n3', 0, 9000, [span(6000, 7000)]],
])('the faults on the link between %s and %s from %i to %i ms', (a, b, fromMs, untilMs, expected) => {
  const separations = separationsOf([PARTITION, loss(0.51), loss(0.5)]);
  expect(separations.onLink(a, b, fromMs * MS, untilMs * MS)).toMatchObject(expected);
  expect(separations.between(a, b, fromMs * MS, untilMs * MS)).toMatchObject(expected);
});

it.each([
  [0, []],
  [1, [span(2000, 4000)]],
])('a partition of one transport that dropped %i messages separates during %j', (affected, expected) => {
  const counts = { p: [affected, affected] } as const;
  const separations = separationsOf([{ ...PARTITION, transport: 'tcp' }], (history) =>
    history.add({ type: 'effects', time: 9000 * MS, counts }),
  );
  expect(separations.onLink('n1', 'n2', 0, 9000 * MS)).toMatchObject(expected);
});

it('a member is absent while it is paused, and before a restart', () => {
  const separations = separationsOf([], (history) => {
    history.member('n1', 1000, 'pause').member('n1', 2000, 'resume').member('n1', 3000, 'crash').up('n1', 4000, 1, 2);
    history.member('n1', 5000, 'pause').member('n1', 6000, 'resume').member('n2', 7000, 'crash');
  });
  expect(separations.absencesOf('n1')).toEqual([span(1000, 2000), span(3000, 4000), span(5000, 6000)]);
  expect(separations.absencesOf('n2')).toEqual([]);
  expect(separations.between('n1', 'n2', 2500 * MS, 4500 * MS)).toEqual([span(3000, 4000)]);
  expect(separations.between('n2', 'n1', 2500 * MS, 4500 * MS)).toEqual([span(3000, 4000)]);
});

it.each<[number, number, number[], number | undefined]>([
  [200, 500, [300], 200],
  [500, 500, [0], 500],
  [600, 500, [], undefined],
  [400, 5000, [600, 500, 1000], 4000],
  [400, 2200, [600, 500], undefined],
  [1200, 5000, [500, 1000], 4000],
  [1600, 2000, [400], 1600],
  [2000, 2000, [], undefined],
  [2000, 4000, [0], 4000],
])(
  'from %i to %i ms, a pair with two pauses and a partition is connected for %j ms',
  (fromMs, untilMs, lengths, afterMs) => {
    const separations = separationsOf([PARTITION], (history) => {
      history
        .member('n2', 1000, 'pause')
        .member('n2', 1500, 'resume')
        .member('n1', 2500, 'pause')
        .member('n1', 3000, 'resume');
    });
    expect(separations.connected('n1', 'n2', fromMs * MS, untilMs * MS)).toEqual({
      lengths: lengths.map((ms) => ms * MS),
      after: afterMs && afterMs * MS,
    });
  },
);
