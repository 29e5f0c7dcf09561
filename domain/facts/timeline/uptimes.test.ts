import { describe, expect, it } from 'vitest';
import { fold, HOST_FAILURE, history, KILL, MS, RESTART, type Scenario, TimelineFixture } from './timeline.testkit.ts';
import { type Crash, crashesOf, isLiveAt, isRunning, upAtEnd, uptimeAt } from './uptimes.ts';

describe('uptime intervals', () => {
  it('include both of their ends', () => {
    const timeline = fold(history().member('n1', 100, 'crash').up('n1', 200, 1, 2).end(1000));
    const boots = [-1, 0, 100, 101, 199, 200, 5000].map((atMs) => uptimeAt(timeline, 'n1', atMs * MS)?.boot);
    expect(boots).toEqual([undefined, 1, 1, undefined, undefined, 2, 2]);
    expect([100, 101].map((untilMs) => timeline.upThroughout('n1', 50 * MS, untilMs * MS))).toEqual([true, false]);
    expect(timeline.upThroughout('n1', 150 * MS, 300 * MS)).toBe(false);
    expect(uptimeAt(timeline, 'n9', 50 * MS)).toBeUndefined();
  });

  it.each([
    [99, true, true],
    [100, true, false],
    [200, true, false],
    [201, true, true],
    [299, true, true],
    [300, false, false],
    [500, false, false],
  ])('at %d ms, of a member that pauses and then leaves: live is %s, running is %s', (atMs, isLive, runs) => {
    const timeline = fold(new TimelineFixture().pauses(20, 40).pauses(100, 200).event(300, 'leave').event(400, 'stop'));
    expect(isLiveAt(timeline, 'n1', atMs * MS)).toBe(isLive);
    expect(isRunning(timeline, 'n1', 1, atMs * MS)).toBe(runs);
    expect(isRunning(timeline, 'n1', 2, atMs * MS)).toBe(false);
  });

  it('do not count a member that is leaving as up at the end', () => {
    expect([...upAtEnd(fold(history().member('n2', 100, 'leave').end(900))).keys()]).toEqual(['n1', 'n3']);
  });
});

describe('crashesOf', () => {
  it.each<[string, Scenario, Partial<Crash>]>([
    ['a permanent crash', (test) => test.event(200, 'crash'), {}],
    ['a restart with state', (test) => test.event(200, 'crash').up('n1', 500, 1, 2), { until: 500 * MS }],
    ['a restart without state', (test) => test.event(200, 'crash').up('n1', 500, 2), {}],
    ['a stop after a leave', (test) => test.event(150, 'leave').event(200, 'stop'), {}],
    ['a kill', (test) => test.starts(150, KILL).event(200, 'crash'), { since: 150 * MS }],
    ['a kill after SIGTERM', (test) => test.starts(150, KILL).event(160, 'terminate').event(200, 'crash'), {}],
    [
      'a planned restart',
      (test) => test.starts(200, RESTART).event(200, 'crash').up('n1', 500, 1, 2),
      { until: 500 * MS, isMaintenance: true },
    ],
    ['a planned restart that never completed', (test) => test.starts(200, RESTART).event(200, 'crash'), {}],
    [
      'a host failure',
      (test) => test.starts(200, HOST_FAILURE).event(200, 'crash').ends(400, HOST_FAILURE).up('n1', 500, 1, 2),
      { until: 500 * MS, hostBackAt: 400 * MS },
    ],
    [
      'a host failure without a restart',
      (test) => test.starts(200, HOST_FAILURE).event(200, 'crash').ends(400, HOST_FAILURE),
      {},
    ],
    [
      'a new process that never responds',
      (test) => test.event(200, 'crash').process(400, 'start'),
      { until: 400 * MS },
    ],
    [
      'a new process that exits before it responds',
      (test) => test.event(200, 'crash').process(400, 'start').event(500, 'crash'),
      {},
    ],
  ])('describes %s', (_, scenario, fields) => {
    const test = scenario(new TimelineFixture()).member('n2', 800, 'stop').end(900);
    const permanent = { member: 'n1', life: 1, at: 200 * MS, since: 200 * MS, until: Infinity };
    expect(crashesOf(fold(test))).toEqual([{ ...permanent, ...fields }]);
  });
});
