import { expect, it } from 'vitest';
import { NO_COUNTS } from '../../../nemesis/contract/injector.ts';
import type { InjectorLine } from '../../model/history.ts';
import { withStalledCounts } from '../metrics/stalled-counts.ts';
import { StalledHistory } from '../metrics/stalled-history.testkit.ts';
import { injectorLine, LIMIT, STARVED } from './injector-load.testkit.ts';

const historyOf = (...lines: InjectorLine[]) =>
  lines.reduce((history, line) => history.add(line), new StalledHistory());

it.each([
  ['short waits for a CPU', STARVED, { lostMs: 0, isLong: false, isLimit: false }],
  ['a long wait for a CPU', { ...STARVED, maxLateMs: 600 }, { lostMs: 600, isLong: true, isLimit: false }],
  ['a burst', { behindMs: 150, busyMs: 120 }, { lostMs: 150, isLong: false, isLimit: true }],
  ['a flood', {}, { lostMs: 1000, isLong: true, isLimit: true }],
  ['a full buffer', { ...NO_COUNTS, dropped: 1 }, { lostMs: 0, isLong: true, isLimit: true }],
])('classifies %s', (_, counts, expected) => {
  const { stalls, host } = historyOf(injectorLine(2000, 3000, counts)).fold().timeline;
  const isLimit = host.load().injectorLimit !== undefined;
  expect({ lostMs: stalls.lost(0, 20e9) / 1e6, isLong: stalls.long.length > 0, isLimit }).toEqual(expected);
});

it('adds up the packets of containers, but not their times', () => {
  const lines = ['n1', 'n2'].map((namespace) => ({ ...injectorLine(2000, 3000), namespace }));
  const { stalls, host } = historyOf(...lines, injectorLine(5000, 6000, STARVED)).fold().timeline;
  expect(host.load().injectorLimit).toEqual({ ...LIMIT, packets: 180_000, late: 160_000, packetsPerSecond: 180_000 });
  expect(stalls.lost(0, 20e9)).toBe(1e9);
});

it('can shorten only the times that it overlaps', () => {
  const without = (atMs: number) =>
    historyOf(injectorLine(2000, 3000))
      .write(atMs, atMs + 800)
      .measure().withoutStalls?.['write_all_ms.max'];
  expect([without(2100), without(7000)]).toEqual([0, undefined]);
});

it('excuses no traffic', () => {
  const metrics = { bytes_per_member_second: 5e7, peak_bytes_per_second: 9e7, carried_share: 0.5 };
  const { withoutStalls } = withStalledCounts({ metrics }, historyOf(injectorLine(0, 10_000)).fold());
  expect(withoutStalls).toEqual({ carried_share: 1 });
});
