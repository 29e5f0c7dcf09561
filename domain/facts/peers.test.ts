import { describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../impl/protocol.ts';
import type { HistoryLine } from '../model/history.ts';
import { TestHistory } from './history.testkit.ts';
import { testPlan } from './metrics/metrics.testkit.ts';
import { PeerHistory } from './peers.ts';
import { createTimeline } from './timeline.ts';
import { ViewHistory } from './views.ts';

const ROSTER = ['a', 'b', 'c'];

type StatusChange = readonly [time: number, observer: string, subject: string, isUp: boolean];

function peers(changes: readonly StatusChange[], rebooted?: readonly [time: number, member: string]): PeerHistory {
  const timeline = createTimeline(testPlan([], [], ROSTER));
  const views = new ViewHistory(timeline);
  const boot = (time: number, member: string, boot: number): HistoryLine => ({
    type: 'member',
    time,
    member,
    life: 1,
    event: 'up',
    boot,
  });
  for (const member of ROSTER) timeline.line(boot(0, member, 1));
  for (const [time, member, subject, isUp] of changes) {
    const about = { subject, subjectLife: 1, status: isUp ? 'alive' : 'dead', incarnation: 0 } as const;
    views.add({ type: 'observe', time, member, life: 1, channel: 'swim', kind: 'status', ...about });
  }
  if (rebooted !== undefined) timeline.line(boot(...rebooted, 2));
  return new PeerHistory(timeline, [views]);
}

const ALL_AT_1 = ROSTER.flatMap((observer) =>
  ROSTER.filter((subject) => subject !== observer).map((subject) => [1, observer, subject, true] as const),
);

describe('Peers', () => {
  it('views are complete until one member marks another dead', () => {
    const result = peers([...ALL_AT_1, [10, 'a', 'c', false]]);
    expect(result.formedAt).toBe(1);
    expect(result.completeThroughout(1, 9)).toBe(true);
    expect(result.completeThroughout(0, 9)).toBe(false);
    expect(result.completeThroughout(5, 10)).toBe(false);
  });

  it('views are complete among the remaining members, whatever they show for the dead one', () => {
    const result = peers([...ALL_AT_1, [10, 'a', 'c', false]]);
    expect(result.completeAmong(['a', 'b'], 5, 20)).toBe(true);
    expect(result.completeAmong(['a', 'b', 'c'], 5, 20)).toBe(false);
    expect(result.completeAmong(['b', 'c'], 5, 20)).toBe(true);
    expect(result.completeAmong(['a', 'b'], 0, 20)).toBe(false);
  });

  it("views are not complete across a temporary dead status, and a restart resets a member's view", () => {
    const result = peers([...ALL_AT_1, [10, 'a', 'b', false], [12, 'a', 'b', true]]);
    expect(result.completeAmong(['a', 'b'], 5, 11)).toBe(false);
    expect(result.completeAmong(['a', 'b'], 12, 20)).toBe(true);
    const rebooted = peers([...ALL_AT_1, [10, 'a', 'b', false], [12, 'a', 'b', true]], [15, 'b']);
    expect(rebooted.completeAmong(['a', 'b'], 12, 20)).toBe(false);
    expect(rebooted.completeAmong(['a', 'c'], 12, 20)).toBe(true);
  });
});

describe('the times at which views are complete', () => {
  const MS = 1e6;
  type Status = readonly [atMs: number, observer: string, subject: string, status: MemberStatus, kind?: 'recall'];

  function peersOf(members: readonly string[], ...statuses: readonly Status[]): PeerHistory {
    const history = new TestHistory({ channels: [{ name: 'swim', role: 'membership' }], members });
    for (const [atMs, observer, subject, status, kind] of statuses)
      history.observe(atMs, observer, 'swim', {
        kind: kind ?? 'status',
        subject,
        subjectLife: 1,
        status,
        incarnation: 0,
      });
    const { facts, timeline } = history.context();
    for (const line of history.lines) facts.line(line);
    return new PeerHistory(timeline, facts.views.values());
  }

  it('include the start, for a single member', () => {
    const single = peersOf(['a']);
    expect([single.formedAt, single.completeThroughout(0, 50)]).toEqual([0, true]);
  });

  it('are unknown from statuses about the observer itself, or about a member outside the plan', () => {
    const result = peersOf(['a', 'b'], [10, 'a', 'a', 'alive'], [10, 'a', 'x', 'alive'], [10, 'x', 'a', 'alive']);
    expect([result.isKnown, result.formedAt]).toEqual([false, undefined]);
  });

  it('need both directions of each pair', () => {
    const result = peersOf(['a', 'b'], [10, 'a', 'b', 'alive'], [20, 'b', 'a', 'left']);
    expect([result.isKnown, result.formedAt]).toEqual([true, undefined]);
  });

  it('count suspected and recalled members as peers', () => {
    expect(peersOf(['a', 'b'], [30, 'a', 'b', 'suspect'], [20, 'b', 'a', 'alive', 'recall']).formedAt).toBe(30 * MS);
  });

  it('resume when the last missing peer is back', () => {
    const result = peersOf(
      ['a', 'b'],
      [10, 'a', 'b', 'alive'],
      [20, 'b', 'a', 'alive'],
      [30, 'a', 'b', 'dead'],
      [40, 'b', 'a', 'dead'],
      [50, 'a', 'b', 'alive'],
      [60, 'b', 'a', 'alive'],
    );
    const completeAt = [19, 20, 29, 30, 45, 59, 60].filter((atMs) => result.completeThroughout(atMs * MS, atMs * MS));
    expect([result.formedAt, completeAt]).toEqual([20 * MS, [20, 29, 60]]);
  });

  it('among some members, last from the gain of a peer until just before its loss', () => {
    const result = peersOf(
      ROSTER,
      [10, 'a', 'b', 'alive'],
      [20, 'b', 'a', 'alive'],
      [30, 'a', 'b', 'dead'],
      [50, 'a', 'b', 'alive'],
    );
    const completeAt = [19, 20, 29, 30, 49, 50].filter((atMs) =>
      result.completeAmong(['a', 'b'], atMs * MS, atMs * MS),
    );
    expect(completeAt).toEqual([20, 29, 50]);
    expect(peers(ALL_AT_1).completeAmong(['a', 'b'], 5, 20)).toBe(true);
  });
});
