import { expect, test } from 'vitest';
import type { HistoryLine } from '../../domain/model/history.ts';
import { ProcessTracker } from './process-tracker.ts';

function started() {
  const lines: HistoryLine[] = [];
  const clock = { now: 0 };
  const tracker = new ProcessTracker(
    (line) => lines.push(line),
    () => clock.now,
  );
  tracker.started('n1', 1);
  lines.length = 0;
  const fail = (error: string, call = 'view'): void => {
    clock.now++;
    tracker.report('n1', { type: 'error', call, error });
  };
  return { lines, clock, tracker, fail };
}

test('errors of one call that differ only in digits are folded, and written once', () => {
  const { lines, tracker, fail } = started();
  for (const error of ['port 1 refused', 'timeout', 'port 234 refused']) fail(error);
  fail('timeout', 'operate');
  tracker.up('n1');
  tracker.end();
  expect(lines).toMatchObject([
    { call: 'view', error: 'port 1 refused', count: 2, since: 1, time: 4 },
    { call: 'view', error: 'timeout', count: 1, since: 2 },
    { call: 'operate', error: 'timeout', count: 1, since: 4 },
  ]);
});

test('errors beyond the first 20 kinds are only counted, and known ones still fold', () => {
  const { lines, tracker, fail } = started();
  for (let length = 1; length <= 100; length++) fail('x'.repeat(length));
  fail('x');
  tracker.end();
  expect(lines).toHaveLength(21);
  expect([lines[0], lines[20]]).toMatchObject([
    { error: 'x', count: 2 },
    { error: 'other errors', count: 80 },
  ]);
});

test('a silence is dated from its first failed read, and only changes are written', () => {
  const { lines, clock, tracker } = started();
  const report = (isResponding: boolean) => tracker.report('n1', { type: 'responsiveness', isResponding, forMs: 2 });
  report(true);
  expect(tracker.silentSince('n1')).toBe(0);
  tracker.up('n1');
  clock.now = 5e6;
  for (const isResponding of [true, false, false]) report(isResponding);
  expect(tracker.silentSince('n1')).toBe(3e6);
  report(true);
  expect(tracker.silentSince('n1')).toBeUndefined();
  expect(lines).toMatchObject([{ event: 'unresponsive', since: 3e6 }, { event: 'responsive' }]);
});

test.each([
  { isUp: true, isExpected: true, count: 0 },
  { isUp: true, isExpected: false, count: 1 },
  { isUp: false, isExpected: true, count: 1 },
])('the log is kept only of a process that failed: %j', ({ isUp, isExpected, count }) => {
  const { lines, tracker } = started();
  if (isUp) tracker.up('n1');
  tracker.report('n1', { type: 'state', log: ['panic'] });
  tracker.exited('n1', isExpected);
  expect(lines).toMatchObject(Array(count).fill({ event: 'state', log: ['panic'] }));
});

test('errors are written when the process responds again, and those after its exit are dropped', () => {
  const { lines, clock, tracker, fail } = started();
  const report = (isResponding: boolean) => tracker.report('n1', { type: 'responsiveness', isResponding, forMs: 2 });
  tracker.up('n1');
  fail('refused');
  clock.now = 1e6;
  report(false);
  report(true);
  tracker.exited('n1', true);
  fail('late');
  tracker.end();
  // The silence cannot have begun before the run.
  expect(lines).toMatchObject([
    { event: 'unresponsive', since: 0 },
    { event: 'error', error: 'refused' },
    { event: 'responsive' },
  ]);
});
