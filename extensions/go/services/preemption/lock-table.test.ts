import { expect, it } from 'vitest';
import type { Operation } from '../build/preemption-points.ts';
import { CallSites, type SiteCode, siteCodeOf } from './call-sites.ts';
import { LockTable } from './lock-table.ts';

/** Each event is a goroutine, an operation and a lock. Returns the goroutines of a cycle of waits. */
function cycleAfter(events: string): number[] | undefined {
  const [table, sites] = [new LockTable(), new CallSites()];
  for (const event of events.split(', ')) {
    const [goroutine, operation, lock = ''] = event.split(' ');
    const stack = ['sync/mutex.go', 'server/main.go'].map((file) => ({ name: lock, file, line: 1 }));
    table.record(
      Number(goroutine),
      lock.charCodeAt(0),
      sites.of(siteCodeOf(operation as Operation, stack) as SiteCode),
    );
  }
  const cycle = table.findCycle();
  return cycle?.map(({ request }) => request.goroutine).sort();
}

it.each([
  ['opposite orders', '1 locked a, 2 locked b, 1 lock b, 2 lock a', [1, 2]],
  ['a chain of waits', '1 locked a, 2 locked b, 1 lock b, 3 lock a', undefined],
  ['a waiter that ran before Unlock returned', '3 locked a, 1 locked a, 3 unlocked a, 1 lock a', [1]],
  ['a lock that others release', '1 locked a, 2 unlocked a, 1 locked a, 1 lock a', undefined],
])('finds the cycle, if any, after %s', (_, events, cycle) => {
  expect(cycleAfter(events)).toEqual(cycle);
});
