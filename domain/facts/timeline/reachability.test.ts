import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { createTimeline } from '../timeline.ts';
import { fold, history, LOSS, MS, ON_N1, type Scenario, SLOW, TimelineFixture } from './timeline.testkit.ts';

const partition: PlannedFault = {
  id: 'f1',
  type: 'partition',
  shape: 'one-way',
  cuts: [{ from: ['n1'], to: ['n2'] }],
  atMs: 100,
  untilMs: 200,
};

describe('reachableThroughout', () => {
  it('counts a paused member as up but unreachable', () => {
    const timeline = fold(history().member('n1', 100, 'pause').member('n1', 200, 'resume').end(1000));
    expect(timeline.upThroughout('n1', 50 * MS, 250 * MS)).toBe(true);
    expect(timeline.reachableThroughout('n1', 'n2', 50 * MS, 250 * MS)).toBe(false);
    expect(timeline.reachableThroughout('n2', 'n1', 201 * MS, 250 * MS)).toBe(true);
    expect(timeline.reachableThroughout('n2', 'n3', 50 * MS, 250 * MS)).toBe(true);
  });

  it('separates a pair in both directions under a one-way partition, during its actual window', () => {
    const timeline = fold(
      history([partition]).fault(120, 'f1', 'partition', 'start').fault(220, 'f1', 'partition', 'end').end(1000),
    );
    for (const [a, b] of [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ] as const) {
      expect(timeline.reachableThroughout(a, b, 101 * MS, 119 * MS)).toBe(true);
      expect(timeline.reachableThroughout(a, b, 101 * MS, 121 * MS)).toBe(false);
      expect(timeline.reachableThroughout(a, b, 150 * MS, 160 * MS)).toBe(false);
      expect(timeline.reachableThroughout(a, b, 221 * MS, 260 * MS)).toBe(true);
    }
    expect(timeline.reachableThroughout('n1', 'n3', 0, 900 * MS)).toBe(true);
  });

  it('widens fault windows by marginMs', () => {
    const timeline = fold(
      history([partition]).fault(120, 'f1', 'partition', 'start').fault(220, 'f1', 'partition', 'end').end(1000),
      20,
    );
    expect(timeline.reachableThroughout('n1', 'n2', 90 * MS, 95 * MS)).toBe(true);
    expect(timeline.reachableThroughout('n1', 'n2', 90 * MS, 101 * MS)).toBe(false);
    expect(timeline.reachableThroughout('n1', 'n2', 230 * MS, 235 * MS)).toBe(false);
  });

  it('treats an unended fault as active, and invalidates its cache on each new line', () => {
    const all: PlannedFault = { id: 'f2', type: 'loss', links: 'all', probability: 0.1, atMs: 100, untilMs: 200 };
    const test = history([all]);
    const timeline = createTimeline(test.plan);
    for (const line of test.lines) timeline.line(line);
    expect(timeline.reachableThroughout('n2', 'n3', 0, 500 * MS)).toBe(true);
    timeline.line({ type: 'fault', time: 100 * MS, fault: 'f2', kind: 'loss', event: 'start' });
    expect(timeline.reachableThroughout('n2', 'n3', 0, 500 * MS)).toBe(false);
    timeline.line({ type: 'fault', time: 200 * MS, fault: 'f2', kind: 'loss', event: 'end' });
    expect(timeline.reachableThroughout('n2', 'n3', 300 * MS, 500 * MS)).toBe(true);
  });

  it('treats slow members as unreachable, and members with a skewed clock as reachable', () => {
    const slow: PlannedFault = { id: 's', type: 'slow', targets: ['n1'], blockMs: 5, everyMs: 10, atMs: 0, untilMs: 9 };
    const skew: PlannedFault = { id: 'c', type: 'clock-skew', targets: ['n2'], skewMs: 500, atMs: 0, untilMs: 9 };
    const test = history([slow, skew]).fault(0, 's', 'slow', 'start').fault(0, 'c', 'clock-skew', 'start').end(1000);
    const timeline = fold(test);
    expect(timeline.reachableThroughout('n1', 'n3', 1 * MS, 2 * MS)).toBe(false);
    expect(timeline.reachableThroughout('n2', 'n3', 1 * MS, 2 * MS)).toBe(true);
  });

  it('matches a naive implementation on random windows', () => {
    const random = split('timeline');
    for (let round = 0; round < 200; round++) {
      const windows = Array.from({ length: 5 }, (_, i) => {
        const from = random.int(100);
        return { id: `f${i}`, from, until: from + 1 + random.int(30) };
      });
      const test = history(windows.map(({ id, from, until }) => ({ ...partition, id, atMs: from, untilMs: until })));
      const events = windows.flatMap(({ id, from, until }) => [
        { at: from, id, event: 'start' as const },
        { at: until, id, event: 'end' as const },
      ]);
      events.sort((a, b) => a.at - b.at);
      for (const { at, id, event } of events) test.fault(at, id, 'partition', event);
      const timeline = fold(test);
      for (let query = 0; query < 20; query++) {
        const from = random.int(140);
        const until = from + random.int(20);
        const touched = windows.some((window) => window.from <= until && window.until > from);
        expect(timeline.reachableThroughout('n1', 'n2', from * MS, until * MS)).toBe(!touched);
      }
    }
  });

  it.each<[string, Scenario]>([
    ['downtime', (test) => test.event(100, 'crash').event(200, 'up')],
    ['a leave', (test) => test.event(100, 'leave').event(150, 'stop').up('n1', 200, 2)],
    ['a pause', (test) => test.pauses(100, 200)],
    ['a slowdown', (test) => test.starts(100, SLOW).ends(200, SLOW)],
    ['packet loss', (test) => test.starts(100, LOSS).ends(200, LOSS)],
  ])('is false from the start of %s until just before its end', (_, scenario) => {
    const timeline = fold(scenario(new TimelineFixture()));
    for (const [a, b] of [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ] as const) {
      const results = [99, 100, 199, 200].map((atMs) => timeline.reachableThroughout(a, b, atMs * MS, atMs * MS));
      expect(results).toEqual([true, false, false, true]);
    }
  });

  it('lets a member reach itself under link faults, but not while it is down', () => {
    const timeline = fold(new TimelineFixture().starts(100, LOSS).event(300, 'crash'));
    expect([200, 300].map((untilMs) => timeline.reachableThroughout('n1', 'n1', 0, untilMs * MS))).toEqual([
      true,
      false,
    ]);
  });

  it.each<PlannedFault>([
    { id: 'f', type: 'byzantine', channel: 'gossip', behaviour: 'silent', ...ON_N1 },
    { id: 'f', type: 'discovery', mode: 'empty', ...ON_N1 },
    { id: 'f', type: 'operator', step: 'drain', ...ON_N1 },
    { id: 'f', type: 'reject-routes', ...ON_N1 },
  ])('is true for the target of a fault of type $type', (fault) => {
    expect(fold(new TimelineFixture([fault]).starts(100, fault)).reachableThroughout('n1', 'n2', 0, 900 * MS)).toBe(
      true,
    );
  });

  it.each([
    ['n1', 'n2'],
    ['n1', 'n3'],
    ['n1', 'n4'],
    ['n2', 'n3'],
    ['n2', 'n4'],
    ['n3', 'n4'],
  ])('is false only for %s and %s if a partition separates these two', (a, b) => {
    const members = ['n1', 'n2', 'n3', 'n4'];
    const fault: PlannedFault = {
      ...partition,
      cuts: [
        { from: [], to: members },
        { from: [a], to: [b] },
      ],
    };
    const timeline = fold(new TimelineFixture([fault], { members }).starts(100, fault));
    const separated = members.flatMap((from) =>
      members.filter((to) => !timeline.reachableThroughout(from, to, 0, 900 * MS)).map((to) => [from, to]),
    );
    expect(separated).toEqual([
      [a, b],
      [b, a],
    ]);
  });

  it('applies no partition to a member that is not in the plan', () => {
    const timeline = fold(new TimelineFixture([partition]).up('n9', 0).starts(100, partition));
    expect(timeline.reachableThroughout('n9', 'n2', 0, 900 * MS)).toBe(true);
  });

  it.each<[string, Scenario, Scenario, boolean]>([
    ['a crash', (test) => test, (test) => test.event(400, 'crash'), false],
    ['the end of a partition', (test) => test.starts(100, partition), (test) => test.ends(200, partition), true],
    ['a silence that lasts until the end', (test) => test.unresponsive(200), (test) => test.end(900), false],
  ])('changes its result after %s', (_, before, after, isReachable) => {
    const test = before(new TimelineFixture([partition]));
    const timeline = fold(test);
    const seen = test.lines.length;
    expect(timeline.reachableThroughout('n1', 'n2', 300 * MS, 500 * MS)).toBe(!isReachable);
    for (const line of after(test).lines.slice(seen)) timeline.line(line);
    expect(timeline.reachableThroughout('n1', 'n2', 300 * MS, 500 * MS)).toBe(isReachable);
  });
});
