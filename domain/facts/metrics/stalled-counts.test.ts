import { expect, it } from 'vitest';
import type { Measurements } from '../../model/results/measurements.ts';
import { withStalledCounts } from './stalled-counts.ts';
import { StalledHistory } from './stalled-history.testkit.ts';

/** Returns what one value could have been without stalls, or undefined if they cannot have changed it. */
function without(history: StalledHistory, key: string, value: number, endMs?: number): number | undefined {
  const measured: Measurements = { metrics: { [key]: value }, amounts: { stale_reads: [30, 100] } };
  return withStalledCounts(measured, history.fold(endMs)).withoutStalls?.[key];
}

const about = (value: number | undefined): unknown => (value === undefined ? undefined : expect.closeTo(value, 9));

it('leaves the measurements of a run without stalls as they are', () => {
  const measured = { metrics: { operations_fail: 1 } };
  expect(withStalledCounts(measured, new StalledHistory().read(100, 200, 'fail').fold())).toBe(measured);
});

it('keeps the values that were measured again', () => {
  const measured = {
    metrics: { peak_bytes_per_second: 9 },
    withoutStalls: { peak_bytes_per_second: 1, forming_ms: 2 },
  };
  expect(withStalledCounts(measured, new StalledHistory().stall(0, 1000, 900).fold())).toEqual(measured);
});

// Of five reads, one succeeds, one times out in the stall, one fails before it, and two fail on a crashed member.
it.each([
  ['operations_info', 1, 0],
  ['register/operations_info_share', 0.2, 0],
  ['operations_fail', 3, undefined],
  ['operations_ok', 1, 2],
  ['operations_ok_share', 0.2, 0.4],
  ['running_ok_share', 1 / 3, 2 / 3],
  ['failed_share', 2 / 3, 1 / 3],
  ['during:loss/failed_share', 1, undefined],
  ['lost_keys', 1, undefined],
])('%s of %d could be %s, as only the failures in a long stall are left out', (key, value, expected) => {
  const loss = { id: 'f', type: 'loss', links: 'all', probability: 0.1, atMs: 1000, untilMs: 3000 } as const;
  const history = new StalledHistory([loss]).stall(6000, 7000, 900).member('n3', 4000, 'crash');
  history.read(100, 200, 'ok').read(6000, 7000, 'info').read(2000, 2100, 'fail');
  history.read(6100, 6200, 'fail', 'n3').read(9000, 9100, 'fail', 'n3');
  expect(without(history, key, value)).toEqual(about(expected));
});

it('a short stall explains no failed operation', () => {
  const history = new StalledHistory().stall(6000, 7000, 499).read(6000, 7000, 'info');
  expect(without(history, 'operations_info', 1)).toBeUndefined();
});

// Of three broadcasts, one misses a member long before the stall, and one misses two members within its bound of it.
it.each([
  ['p/broadcasts_missing', 2, 1],
  ['broadcasts_missing_share', 2 / 3, 1 / 3],
  ['broadcasts_complete_share', 1 / 3, 2 / 3],
  ['missed_deliveries', 3, 1],
])('%s of %d could be %d', (key, value, expected) => {
  const history = new StalledHistory().stall(6000, 7000, 900).broadcast(1000, { n2: 1100, n3: 1100 });
  expect(without(history.broadcast(2000, { n2: 2100 }).broadcast(5500, {}), key, value)).toEqual(about(expected));
});

// The heal is at 10 s, and the deadline at 15 s.
it.each([
  ['a long stall before the heal', 5000, 900, 15_000, undefined],
  ['a long stall before the deadline', 12_000, 900, 15_000, 0],
  ['a short stall before the deadline', 12_000, 300, 15_100, 0],
  ['a long stall that the run made up for', 12_000, 900, 18_100, undefined],
  ['a short stall that the run made up for', 12_000, 300, 15_400, undefined],
  ['a long stall in a run that ended early', 11_000, 900, 12_000, 0],
  ['a short stall in a run that ended early', 11_000, 300, 12_000, undefined],
])('what was unfinished at the end, after %s', (_, fromMs, lostMs, endMs, expected) => {
  const history = new StalledHistory().stall(fromMs, fromMs + 1000, lostMs);
  expect(without(history, 'remaining_ghosts', 4, endMs)).toBe(expected);
});

// A member leaves at 5 s and exits at 6 s. The others have 2 s to notice.
it.each([
  [2500, undefined],
  [5000, 0],
  [7500, 0],
  [8500, undefined],
])('with a long stall from %i ms, failed_leaves could be %s', (fromMs, expected) => {
  const history = new StalledHistory().member('n3', 5000, 'leave').member('n3', 6000, 'stop');
  expect(without(history.stall(fromMs, fromMs + 1000, 900), 'failed_leaves', 2)).toBe(expected);
});

it.each([
  ['bytes_per_member_second', 100, 90],
  ['m/messages_per_member_second', 100, 90],
  ['peak_bytes_per_second', 300, 100],
  ['stale_reads', 30, 20],
  ['redundancy', 3, undefined],
])('with 2 s of 20 s lost, %s of %d could be %s', (key, value, expected) => {
  expect(without(new StalledHistory().stall(4000, 6000, 2000), key, value)).toEqual(about(expected));
});
