import { expect, test } from 'vitest';
import { type Write, WriteTracker } from './write-tracker.ts';

/** A member returns a write that is concurrent with the tracked one, which therefore seems to have arrived. */
function afterConcurrentWrite(value: Write['value']): WriteTracker {
  const tracker = new WriteTracker();
  const tracked = { operation: 1, member: 'n2', key: 'k', value, invokedAt: 10, endedAt: 20 };
  tracker.begin(tracked);
  tracker.track(tracked, ['n1']);
  tracker.begin({ operation: 2, member: 'n2', key: 'k', value: 'concurrent', invokedAt: 15, endedAt: 25 });
  expect(tracker.read('n1', 'k', 'concurrent', 30)).toMatchObject([{ found: true }]);
  return tracker;
}

test.each([[null], ['a']])('a write of %s arrives when it replaces a concurrent write', (value) => {
  expect(afterConcurrentWrite(value).read('n1', 'k', value, 100)).toMatchObject([{ found: true, after: 30 }]);
});

test.each([[null], ['a']])('a later write of %s is not taken for the late arrival of an earlier one', (value) => {
  const tracker = afterConcurrentWrite(value);
  tracker.begin({ operation: 3, member: 'n2', key: 'k', value, invokedAt: 80, endedAt: 90 });
  expect(tracker.read('n1', 'k', value, 100)).toEqual([]);
  expect(tracker.pending.size).toBe(0);
});
