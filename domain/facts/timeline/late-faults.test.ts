import { expect, it } from 'vitest';
import type { AppliedLine } from '../../model/history.ts';
import { fold, LOSS, MS, TimelineFixture } from './timeline.testkit.ts';

/** The loss is requested from 1 s to 2 s. */
function timelineOf(...applied: readonly [AppliedLine['event'], atMs: number, status?: AppliedLine['status']][]) {
  const history = new TimelineFixture().starts(1000, LOSS).ends(2000, LOSS);
  for (const [event, atMs, status] of applied) {
    const since = (event === 'start' ? 1000 : 2000) * MS;
    history.add({ type: 'applied', time: atMs * MS, since, fault: LOSS.id, event, status });
  }
  return fold(history);
}

it('lets a fault last until its end was confirmed, and finds no stall within the margin', () => {
  const { faults, stalls, host } = timelineOf(['start', 1030], ['end', 2200]);
  expect(faults).toMatchObject([{ from: 1000 * MS, appliedAt: 1030 * MS, until: 2200 * MS }]);
  expect([stalls.isEmpty, host.load().lateFaults]).toEqual([true, undefined]);
});

it('says how late a fault was, and explains only what that overlaps', () => {
  const { stalls, host } = timelineOf(['start', 1030], ['end', 5000]);
  expect(host.load().lateFaults).toMatch(/end of loss.* 3 s late/);
  expect(stalls.explainDelay(2000 * MS, 6000 * MS, 2000)).toContain('3 s late');
  expect(stalls.explainDelay(6000 * MS, 9000 * MS, 2000)).toBeUndefined();
  expect(stalls.explainDelay(2000 * MS, 30_000 * MS, 2000)).toBeUndefined();
  expect(stalls.explainEvent(1500 * MS, 2000 * MS)).toBeUndefined();
});

it('counts the time once in which several changes were overdue', () => {
  const { stalls } = timelineOf(['end', 2500, 'pending'], ['start', 3000], ['end', 4000]);
  expect(stalls.lost(0, 10_000 * MS)).toBe(2800 * MS);
});

it('names a skipped fault, which explains nothing', () => {
  const { stalls, host } = timelineOf(['start', 3000, 'skipped']);
  expect([stalls.isEmpty, host.load().lateFaults]).toEqual([true, expect.stringContaining('skipped loss')]);
});
