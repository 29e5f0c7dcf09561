import { describe, expect, it } from 'vitest';
import { TestHistory } from './history.testkit.ts';
import { Receivers } from './receivers.ts';
import { createTimeline } from './timeline.ts';

const MS = 1e6;
const [N1, N2, N3, N4] = [0, 1, 2, 3] as const;

/** The plan starts n1 at 80 ms, and the others at 0. n4 is faulty. */
function receiversOf(test: TestHistory): Receivers {
  const plan = { ...test.plan, members: [{ name: 'n1', startAtMs: 80 }, ...test.plan.members] };
  const timeline = createTimeline(plan);
  const receivers = new Receivers(plan, timeline, new Set(['n4']));
  for (const line of test.lines) timeline.line(line);
  return receivers;
}

const history = () => new TestHistory({ channels: [], members: ['n2', 'n3', 'n4'] }).up('n1', 80);

describe('Receivers', () => {
  it('are the correct members that the plan has started', () => {
    const receivers = receiversOf(history());
    const at = (atMs: number) => [N1, N2, N3, N4, 4].filter((member) => receivers.includes(member, atMs * MS));
    expect([at(79), at(80)]).toEqual([
      [N2, N3],
      [N1, N2, N3],
    ]);
    expect([79, 80].map((atMs) => receivers.countAt(atMs * MS))).toEqual([2, 3]);
    expect([N1, N2, N4].map((member) => receivers.isCorrect(member))).toEqual([true, true, false]);
    expect(receivers.size).toBe(4);
  });

  it('are exempt if they are down or have left at the end', () => {
    const test = history()
      .member('n1', 100, 'crash')
      .member('n2', 100, 'crash')
      .member('n4', 100, 'leave')
      .up('n2', 200, 2);
    expect(receiversOf(test.end(900)).remaining()).toEqual([N2, N3]);
  });

  it.each([
    [50, 80, 30],
    [50, 200, 50],
    [50, 700, 350],
    [150, 250, 0],
    [200, 400, 100],
    [300, 400, 100],
    [350, 700, 250],
    [400, 350, 0],
  ])('wait from %d to %d ms for %d ms, without their downtime', (fromMs, untilMs, waitedMs) => {
    const test = history().member('n2', 100, 'crash').up('n2', 300, 1, 2).member('n2', 500, 'crash').up('n2', 600, 2);
    expect(receiversOf(test).waited(N2, fromMs * MS, untilMs * MS)).toBe(waitedMs * MS);
  });

  it('do not wait before their first start', () => {
    expect(receiversOf(history()).waited(N1, 50 * MS, 100 * MS)).toBe(20 * MS);
  });

  it('are watched until they stop, the history ends, or the final broadcasts begin', () => {
    const test = history().phase(700, 'final').member('n2', 900, 'stop').phase(1000, 'final');
    const watchedMs = () => [N2, N3].map((member) => receiversOf(test).watched(member, 200 * MS) / MS);
    expect(watchedMs()).toEqual([700, 800]);
    test.invoke(750, 'n3', 'broadcast', 'gossip', 'broadcast', 'x');
    expect(watchedMs()).toEqual([550, 550]);
  });
});
