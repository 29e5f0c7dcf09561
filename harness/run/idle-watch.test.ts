import { expect, it } from 'vitest';
import { TestHistory } from '../facts/history.testkit.ts';
import type { Cluster } from '../model/cluster.ts';
import { fakeClock, MS } from './fakes.testkit.ts';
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
