import { expect, test } from 'vitest';
import type { UnavailableInterval } from '../model/verdict.ts';
import { TestHistory } from './history.testkit.ts';

/**
 * Returns the gaps when n1 owns all slots and `injectFaults` takes it down. From `failoverAt` the others report n2 as
 * the owner.
 */
function gapOf(
  injectFaults: (history: TestHistory) => void,
  failoverAt?: number,
  refused: readonly UnavailableInterval[] = [],
  extraShard?: string,
) {
  const history = new TestHistory({ channels: [{ name: 'redis', role: 'membership' }] });
  const reportOwner = (time: number, member: string, owner: string) =>
    history.observe(time, member, 'redis', { kind: 'owner', part: 'slots 0-9', owner });
  reportOwner(10, 'n2', 'n1');
  reportOwner(10, 'n3', 'n1');
  if (extraShard !== undefined) history.observe(20, 'n2', 'redis', { kind: 'owner', part: extraShard, owner: 'n1' });
  injectFaults(history);
  if (failoverAt !== undefined) {
    reportOwner(failoverAt, 'n3', 'n2');
    reportOwner(failoverAt + 500, 'n2', 'n2');
  }
  const { facts, timeline } = history.end(12_000).context();
  for (const line of history.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0))) facts.line(line);
  return facts.ownership.gaps(timeline, refused);
}

test("a shard is unserved from its owner's crash or pause until a failover or the owner's return", () => {
  const crashes = (history: TestHistory) => void history.member('n1', 2000, 'crash').up('n1', 8000, 1, 2);
  const pauses = (history: TestHistory) => void history.member('n1', 2000, 'pause').member('n1', 8000, 'resume');
  expect(gapOf(crashes, 5000)).toEqual({ part: 'slots 0-9', forMs: 3000 });
  expect(gapOf(pauses, 5000)).toEqual({ part: 'slots 0-9', forMs: 3000 });
  expect(gapOf(crashes)).toEqual({ part: 'slots 0-9', forMs: 6000 });
  const refused = [{ members: ['n1'], fromMs: 8100, untilMs: 9000 }];
  expect(gapOf(crashes, undefined, refused)).toEqual({ part: 'slots 0-9', forMs: 7000 });
  expect(gapOf(() => undefined)).toBeUndefined();
  // The crash of a member that owns nothing leaves no gap.
  expect(gapOf((history) => void history.member('n3', 2000, 'crash'))).toBeUndefined();
});

test('names all unserved shards, including those whose owner is up but unavailable', () => {
  const refused = [{ members: ['n1'], fromMs: 3000, untilMs: 7000 }];
  expect(gapOf(() => undefined, undefined, refused)).toEqual({ part: 'slots 0-9', forMs: 4000 });
  expect(gapOf(() => undefined, 6800, refused, 'slots 10-19')).toEqual({
    part: 'slots 0-9 and 10-19',
    forMs: 4000,
    parts: 2,
  });
  expect(gapOf(() => undefined, 5000, refused, 'slots 10-19')).toEqual({
    part: 'slots 10-19',
    forMs: 4000,
    others: { part: 'slots 0-9', forMs: 2000 },
  });
});

test('a failover does not end the gap until the new owner can serve clients', () => {
  const crashes = (history: TestHistory) => void history.member('n1', 2000, 'crash').up('n1', 11_000, 1, 2);
  const newOwnerUnavailable = (untilMs: number): readonly UnavailableInterval[] => [
    { members: ['n2'], fromMs: 3000, untilMs },
  ];
  expect(gapOf(crashes, 5000, newOwnerUnavailable(7500))).toEqual({ part: 'slots 0-9', forMs: 5500 });
  expect(gapOf(crashes, 5000, newOwnerUnavailable(4500))).toEqual({ part: 'slots 0-9', forMs: 3000 });
});

test("reports the total of a shard's gaps along with the longest", () => {
  const twice = (history: TestHistory) =>
    void history
      .member('n1', 2000, 'crash')
      .up('n1', 5000, 1, 2)
      .member('n1', 7000, 'pause')
      .member('n1', 9000, 'resume');
  expect(gapOf(twice)).toEqual({ part: 'slots 0-9', forMs: 3000, totalMs: 5000 });
});

/**
 * Returns the gaps when n1, n2 and so on each own one shard, and are paused for these times from 2000 and from 7000 ms
 * on.
 */
function gapsOfPauses(...shards: readonly (readonly [shard: string, firstMs: number, secondMs?: number])[]) {
  const history = new TestHistory({ channels: [] });
  for (const [at, [part, firstMs, secondMs]] of shards.entries()) {
    const owner = `n${at + 1}`;
    history.observe(10, owner, 'redis', { kind: 'owner', part, owner });
    history.member(owner, 2000, 'pause').member(owner, 2000 + firstMs, 'resume');
    if (secondMs !== undefined) history.member(owner, 7000, 'pause').member(owner, 7000 + secondMs, 'resume');
  }
  const { facts, timeline } = history.end(12_000).context();
  for (const line of history.lines) facts.line(line);
  return facts.ownership.gaps(timeline);
}

test('reports nothing unless a gap lasts a second', () => {
  expect(gapsOfPauses(['a', 999, 999])).toBeUndefined();
  expect(gapsOfPauses(['a', 1000])).toEqual({ part: 'a', forMs: 1000 });
});

test.each([
  [99, { part: 'a', forMs: 2000 }],
  [100, { part: 'a', forMs: 2000, others: { part: 'b', forMs: 100 } }],
  [1799, { part: 'a', forMs: 2000, others: { part: 'b', forMs: 1799 } }],
  [1800, { part: 'a and b', forMs: 2000, parts: 2 }],
])('reports a gap of %d ms beside one of 2000 ms as %j', (ms, expected) => {
  expect(gapsOfPauses(['a', 2000], ['b', ms])).toEqual(expected);
});

test('reports the highest total if it exceeds the longest gap by 100 ms', () => {
  expect(gapsOfPauses(['a', 2000], ['b', 1900, 199])).toEqual({ part: 'a and b', forMs: 2000, parts: 2 });
  expect(gapsOfPauses(['a', 2000], ['b', 1900, 200])).toEqual({
    part: 'a and b',
    forMs: 2000,
    totalMs: 2100,
    parts: 2,
  });
});

test.each([
  [['slots 10', 'slots 9', 'slots 2'], 'slots 2, 9 and 10'],
  [['slots 2', 'range 7', 'range 3'], 'range 3, range 7 and slots 2'],
  [['ab', 'a'], 'a and ab'],
])('lists the shards %j as "%s"', (shards, part) => {
  expect(gapsOfPauses(...shards.map((shard) => [shard, 2000] as const))?.part).toBe(part);
});

test.each<[string, [fromMs: number, untilMs: number][], object]>([
  ['within a second of its restart extends the gap', [[9000, 9500]], { forMs: 7500 }],
  ['later is a gap of its own', [[9001, 9500]], { forMs: 6000, totalMs: 6499 }],
  ['only before its restart changes nothing', [[3000, 4000]], { forMs: 6000 }],
  [
    'until its restart, and again soon after it, extends the gap',
    [
      [7000, 8000],
      [8500, 9000],
    ],
    { forMs: 7000 },
  ],
])('an owner that is unavailable %s', (_, spans, expected) => {
  const refused = spans.map(([fromMs, untilMs]) => ({ members: ['n1'], fromMs, untilMs }));
  const gap = gapOf((history) => void history.member('n1', 2000, 'crash').up('n1', 8000, 1, 2), undefined, refused);
  expect(gap).toEqual({ part: 'slots 0-9', ...expected });
});

test('the gap of an owner that never returns lasts until the end of the run', () => {
  expect(gapOf((history) => void history.member('n1', 2000, 'crash'))).toEqual({ part: 'slots 0-9', forMs: 10_000 });
});

test('the owner of a shard is the last one reported up to the moment of the crash', () => {
  const gap = gapOf((history) => {
    for (const owner of ['n2', 'n3']) history.observe(2000, 'n1', 'redis', { kind: 'owner', part: 'slots 0-9', owner });
    history.member('n3', 2000, 'crash').up('n3', 5000, 1, 2);
  });
  expect(gap).toEqual({ part: 'slots 0-9', forMs: 3000 });
});

test('a failover after the owner has returned does not extend the gap', () => {
  expect(gapOf((history) => void history.member('n1', 2000, 'crash').up('n1', 4000, 1, 2), 6000)).toEqual({
    part: 'slots 0-9',
    forMs: 2000,
  });
});

test('returns the reports of all shards in order of time', () => {
  const history = new TestHistory({ channels: [] });
  const reports = [
    { shard: 'a', owner: 'n1', observer: 'n3', atMs: 10 },
    { shard: 'b', owner: 'n2', observer: 'n3', atMs: 20 },
    { shard: 'a', owner: 'n2', observer: 'n1', atMs: 30 },
  ];
  for (const { shard, owner, observer, atMs } of reports)
    history.observe(atMs, observer, 'redis', { kind: 'owner', part: shard, owner });
  const { facts } = history.context();
  for (const line of history.lines) facts.line(line);
  expect(facts.ownership.reports()).toEqual(reports);
});
