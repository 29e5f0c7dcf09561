import { describe, expect, it } from 'vitest';
import { fold, history, KILL, MS, type Scenario, TimelineFixture } from './timeline/timeline.testkit.ts';
import { upAtEnd, uptimeAt } from './timeline/uptimes.ts';

describe('timeline', () => {
  it('tracks uptime intervals, lives and how they ended', () => {
    const timeline = fold(
      history().member('n1', 100, 'crash').up('n1', 200, 1, 2).member('n2', 300, 'crash').up('n2', 400, 2).end(1000),
    );
    expect(
      timeline.uptimes.get('n1')?.map((uptime) => [uptime.boot, uptime.from, uptime.until, uptime.endedBy]),
    ).toEqual([
      [1, 0, 100 * MS, 'crash'],
      [2, 200 * MS, 1000 * MS, 'end'],
    ]);
    expect(timeline.lifeEndedAt('n1', 1)).toBeUndefined();
    expect(timeline.lifeEndedAt('n2', 1)).toBe(300 * MS);
    expect(timeline.lifeEndedAt('n2', 2)).toBeUndefined();
    expect(timeline.lifeEndedAt('n2', 3)).toBeUndefined();
    expect(uptimeAt(timeline, 'n1', 150 * MS)).toBeUndefined();
    expect(uptimeAt(timeline, 'n1', 250 * MS)?.boot).toBe(2);
    expect(upAtEnd(timeline)).toEqual(
      new Map([
        ['n1', 1],
        ['n2', 2],
        ['n3', 1],
      ]),
    );
  });

  it('counts a life as ended when the member is down at the end', () => {
    const timeline = fold(history().member('n1', 100, 'crash').end(1000));
    expect(timeline.lifeEndedAt('n1', 1)).toBe(100 * MS);
    expect(upAtEnd(timeline).has('n1')).toBe(false);
  });

  it('treats a stop as the end of the run, unless it follows a leave', () => {
    const timeline = fold(
      history().member('n1', 50, 'leave').member('n1', 60, 'stop').member('n2', 900, 'stop').end(1000),
    );
    expect(timeline.upThroughout('n2', 0, 1000 * MS)).toBe(true);
    expect(timeline.upThroughout('n1', 0, 55 * MS)).toBe(true);
    expect(timeline.upThroughout('n1', 0, 100 * MS)).toBe(false);
    expect(timeline.reachableThroughout('n1', 'n2', 0, 55 * MS)).toBe(false);
    expect(timeline.lifeEndedAt('n1', 1)).toBe(60 * MS);
    expect(timeline.lifeEndedAt('n2', 1)).toBeUndefined();
  });

  it('ends a life with the start of the next one, if its crash was not recorded', () => {
    expect(fold(history().up('n1', 400, 2)).lifeEndedAt('n1', 1)).toBe(400 * MS);
    expect(fold(history()).lifeEndedAt('n9', 1)).toBeUndefined();
  });
});

describe('ranThroughout, with a margin of 20 ms', () => {
  it.each<[string, Scenario]>([
    ['crash', (test) => test.event(500, 'crash')],
    ['leave', (test) => test.event(500, 'leave')],
    ['kill', (test) => test.starts(500, KILL)],
    ['pause', (test) => test.pauses(20, 40).pauses(500, 600)],
  ])('ends one margin before a %s', (_, scenario) => {
    const timeline = fold(scenario(new TimelineFixture()), 20);
    expect([479, 480].map((untilMs) => timeline.ranThroughout('n1', 100 * MS, untilMs * MS))).toEqual([true, false]);
  });

  it.each<[string, Scenario, number]>([
    ['at a restart', (test) => test.event(500, 'crash').event(600, 'up'), 600],
    ['more than one margin after a pause', (test) => test.pauses(500, 600), 621],
  ])('begins %s', (_, scenario, fromMs) => {
    const timeline = fold(scenario(new TimelineFixture()), 20);
    expect([fromMs - 1, fromMs].map((atMs) => timeline.ranThroughout('n1', atMs * MS, 900 * MS))).toEqual([
      false,
      true,
    ]);
  });

  it('is false for a member that never started', () => {
    expect(fold(history(), 20).ranThroughout('n9', 100 * MS, 200 * MS)).toBe(false);
  });
});

describe('phases', () => {
  it('record the first heal, the last final reads, the latest time and the outcome', () => {
    const test = history().phase(100, 'load');
    expect(fold(test)).toMatchObject({ healedAt: undefined, finalAt: undefined, end: undefined });
    test.phase(200, 'heal').phase(300, 'heal').phase(400, 'final').phase(500, 'final').end(450, 'interrupted');
    expect(fold(test)).toMatchObject({ healedAt: 200 * MS, finalAt: 500 * MS, lastTime: 500 * MS, end: 'interrupted' });
  });

  it('record the first broadcast after the final reads', () => {
    const test = history();
    const invoke = (atMs: number, f: string) => test.invoke(atMs, 'n1', 'broadcast', 'gossip', f, null);
    invoke(100, 'broadcast');
    test.phase(200, 'final');
    invoke(300, 'read');
    invoke(400, 'broadcast');
    invoke(500, 'broadcast');
    expect(fold(test).finalBroadcastsAt).toBe(400 * MS);
  });
});
