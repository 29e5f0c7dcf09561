import { expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { CheckContext } from '../checker.ts';
import { reportedBy } from './sink.testkit.ts';
import { measureViewSize } from './view-size.ts';

/** `ghosts` names the observer of each ghost. */
const sourceOf = (sizes: Record<string, number>, ghosts: string[]) => ({
  sizes: () => Object.entries(sizes).map(([observer, max]) => ({ observer, max })),
  ghostsAt: () => ghosts.map((observer) => ({ observer })),
});
const SOURCES = {
  a: sourceOf({ n1: 5, n2: 4, n3: 9 }, ['n1', 'n2']),
  b: sourceOf({ n1: 2, n3: 3 }, ['n2', 'n2', 'n2', 'n1']),
  unreported: undefined,
};
const BYZANTINE: PlannedFault = {
  id: 'b',
  type: 'byzantine',
  channel: 'a',
  behaviour: 'withhold',
  atMs: 0,
  untilMs: 9,
  targets: ['n3'],
};

function measure(sources: object, finalAt: number | undefined, running: string[]) {
  const entries = new Map(Object.entries(sources).map(([channel, source]) => [channel, { source }]));
  const facts = { entries, correctAtEnd: () => new Map(running.map((name) => [name, 1])) };
  const context = { facts, plan: { faults: [BYZANTINE] }, timeline: { finalAt, uptimes: new Map() } };
  return reportedBy((sink) => measureViewSize(sink, context as unknown as CheckContext));
}

const SIZES = { 'a/view_entries': 5, 'b/view_entries': 3, view_entries: 5 };

it('takes the largest view of a correct member, and the most ghosts in one view', () => {
  const values = { ...SIZES, 'a/ghost_entries': 1, 'b/ghost_entries': 3, ghost_entries: 3 };
  expect(measure(SOURCES, 7, ['n1', 'n2'])).toEqual({ samples: {}, values, notDue: {} });
});

it('counts no ghosts without final views', () => {
  expect([measure(SOURCES, undefined, ['n1']).values, measure(SOURCES, 7, []).values]).toEqual([SIZES, SIZES]);
});

it('is not due without a membership protocol', () => {
  const reason = 'no membership protocol runs';
  expect(measure({}, 7, []).notDue).toEqual({ view_entries: reason, ghost_entries: reason });
});
