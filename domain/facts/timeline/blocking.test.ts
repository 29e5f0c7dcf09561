import { expect, it } from 'vitest';
import type { TrafficLine } from '../../model/history.ts';
import { Stalls } from './stalls.ts';

const SECOND = 1e9;

/** Three members report that view() blocked for 2 s between 1 s and 4 s. */
function blockedStalls(): Stalls {
  const stalls = new Stalls();
  const blocked = { since: SECOND, until: 4 * SECOND, ms: 2000, lagMs: 2000, call: 'view' };
  for (let member = 0; member < 3; member++) stalls.blocking.add({ blocked } as TrafficLine);
  return stalls;
}

it('blocking is no stall, and explains a delay of its own length, but no event', () => {
  const stalls = blockedStalls();
  expect([stalls.isEmpty, stalls.postponement(0, 6 * SECOND)]).toEqual([true, 2 * SECOND]);
  expect(stalls.explainDelay(0, 4.9 * SECOND, 3000)).toContain('view()');
  expect(stalls.explainDelay(0, 5.1 * SECOND, 3000)).toBeUndefined();
  expect(stalls.explainDelay(5 * SECOND, 8.1 * SECOND, 3000)).toBeUndefined();
  expect(stalls.explainEvent(0, 5 * SECOND)).toBeUndefined();
});

it('the adapter is not blamed for a pause of the whole host', () => {
  const stalls = blockedStalls();
  expect(stalls.blocking.caveats(stalls)).toHaveLength(1);
  stalls.add({ who: 'the controller', from: SECOND, until: 4 * SECOND, lostMs: 1950 });
  expect(stalls.blocking.caveats(stalls)).toEqual([]);
});
