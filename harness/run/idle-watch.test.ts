import { expect, it } from 'vitest';
import { claim, TestHistory } from '../../domain/facts/history.testkit.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { IdleBaseline } from '../../domain/model/plan.ts';
import type { ResourceUsage } from '../../domain/model/plans/idle.ts';
import { contextOf, fakeClock, MS, smallPlan } from './fakes.testkit.ts';
import { IdleWatch } from './idle-watch.ts';

it.each([
  ['after the retention time', true, 0, ['all 4999', 'all 12000', 'done 12001']],
  ['at once, and only the locks, if views differ', false, 0, ['all 4999', 'locks 11000', 'done 11001']],
  ['again until a lock is released', true, 13_000, ['all 4999', 'all 12000', 'locks 13371', 'done 13372']],
  [
    'at doubling intervals until the timeout',
    true,
    Infinity,
    ['all 4999', 'all 12000', 'locks 13371', 'locks 16112', 'locks 18000', 'done 18001'],
  ],
])('inspects members %s', (_, hasConverged, lockedUntilMs, expected) => {
  const idle = {
    timeoutMs: 6000,
    baseline: { fromMs: 1000, untilMs: 5000, isQuiet: true, retentionMs: 2000 },
  } as const;
  const history = new TestHistory({ channels: [{ name: 'c', role: 'dissemination' }], idle });
  const context = history.phase(10_000, 'heal').phase(11_000, 'final').context();
  const clock = fakeClock();
  const events: string[] = [];
  const log = (event: string): void => void events.push(`${event} ${clock.now() / MS}`);
  const cluster: Partial<Cluster> = {
    ...clock,
    inspect: (_member, { depth, onReport }) => {
      log(depth);
      const wait = { stack: ['f'], reason: 'mutex', count: 1, waitedMs: 60_000 };
      onReport({ locks: clock.now() < lockedUntilMs * MS ? [wait] : [] });
      return true;
    },
  };
  const watch = new IdleWatch({
    cluster: cluster as Cluster,
    record: (line) => context.facts.line(line),
    context: () => context,
    members: () => ['n1'],
  });
  for (const line of history.lines) clock.at('time' in line ? line.time : 0, () => context.facts.line(line));
  clock.runUntil(11_000);
  watch.wait(hasConverged, () => log('done'));
  clock.runUntil(60_000);
  expect(events).toEqual(expected);
});

interface Levels {
  readonly baseline?: Partial<IdleBaseline>;
  /**
   * From the end of the baseline until these times, in ms, the member sends 100 times as much, and has 100 files open.
   */
  readonly busyUntilMs?: number;
  readonly leaksUntilMs?: number;
  readonly hasConverged?: boolean;
  readonly isExempt?: boolean;
}

/** One member is healed at 10 s and read at 11 s. Returns its inspections and the end, with their times in ms. */
function watched({ baseline, busyUntilMs = 0, leaksUntilMs, hasConverged = true, isExempt }: Levels): string[] {
  const idle = { timeoutMs: 9000, baseline: { fromMs: 1000, untilMs: 5000, retentionMs: 0, ...baseline } };
  const plan = smallPlan({ members: [{ name: 'n1', startAtMs: 0 }], idle, closing: { healAtMs: 10_000 } });
  const claims = isExempt ? [claim('return-to-idle', { strength: 'none' })] : [];
  const context = contextOf(plan, [{ role: 'dissemination', converges: false, claims }]);
  const clock = fakeClock();
  const events: string[] = [];
  const record = (line: HistoryLine): void => context.facts.line(line);
  const head = { member: 'n1', life: 1 };
  const lines: (HistoryLine & { readonly time: number })[] = [
    { type: 'member', time: 0, event: 'up', boot: 1, ...head },
    { type: 'phase', time: 10_000 * MS, phase: 'heal' },
    { type: 'phase', time: 11_000 * MS, phase: 'final' },
  ];
  for (let ms = 1000; ms <= 25_000; ms += 1000) {
    const sent = { 'c.gossip': [ms > 5000 && ms <= busyUntilMs ? 100 : 1, 100] } as const;
    lines.push({
      type: 'traffic',
      since: (ms - 1000) * MS,
      time: ms * MS,
      sent,
      received: sent,
      dropped: {},
      wallAheadMs: 0,
      monotonicMs: 1000,
      ...head,
    });
  }
  for (const line of lines) clock.at(line.time, () => record(line));
  const inspect: Cluster['inspect'] = (_member, { depth, onReport }) => {
    const ms = clock.now() / MS;
    if (leaksUntilMs === undefined) return false;
    const usage: ResourceUsage = {
      goroutines: [],
      descriptors: { files: ms > 5000 && ms < leaksUntilMs ? 100 : 1 },
      clients: 0,
      heapBytes: 0,
      allocations: {},
    };
    onReport({ locks: [], usage });
    return events.push(`${depth} ${ms}`) > 0;
  };
  const cluster: Partial<Cluster> = { ...clock, kind: 'sim', inspect };
  const watch = new IdleWatch({ cluster: cluster as Cluster, record, context: () => context, members: () => ['n1'] });
  clock.runUntil(11_000);
  watch.wait(hasConverged, () => void events.push(`done ${clock.now() / MS}`));
  clock.runUntil(30_000);
  return events;
}

it.each<[string, Levels, string[]]>([
  ['at once if traffic is idle', {}, ['done 11000']],
  ['once traffic has fallen, checking at a fixed interval', { busyUntilMs: 14_000 }, [`done ${11_000 + 3 * 1370}`]],
  ['at the timeout if traffic stays high', { busyUntilMs: Infinity }, ['done 20000']],
  ['at once if views differ', { busyUntilMs: Infinity, hasConverged: false }, ['done 11000']],
  ['at once if the subject is exempt', { leaksUntilMs: Infinity, isExempt: true }, ['done 11000']],
  [
    'once descriptors are closed',
    { baseline: { isQuiet: true }, leaksUntilMs: 13_000 },
    ['all 4999', 'all 11000', 'lasting 12371', 'lasting 15112', 'done 15113'],
  ],
])('the watch ends %s', (_, levels, expected) => {
  expect(watched(levels)).toEqual(expected);
});
