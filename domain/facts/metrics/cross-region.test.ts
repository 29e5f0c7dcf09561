import { expect, it } from 'vitest';
import type { SentTo } from '../../model/history.ts';
import { BandwidthLog } from '../bandwidth.ts';
import { TestHistory } from '../history.testkit.ts';
import { PairTraffic } from '../pair-traffic.ts';
import { crossRegionRates } from './cross-region.ts';

const S = 1e9;
const REGIONS = [
  { name: 'us', members: ['n1', 'n2'] },
  { name: 'eu', members: ['n3'] },
];

/** Returns the payload rate, the wire rate and the fraction. Each entry is a second of n1, and the load ends at 10 s. */
function ratesOf(counts: readonly (SentTo | undefined)[], regions = REGIONS): number[] {
  const { plan, timeline } = new TestHistory({ channels: [{ name: 'p', role: 'map' }] }).context();
  const changed = { ...plan, network: { ...plan.network, regions }, closing: { ...plan.closing, loadEndMs: 10_000 } };
  const log = new BandwidthLog(timeline, ['p'], () => 0, { plan: changed });
  const rest = { member: 'n1', life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 0 };
  for (const [at, sentTo] of counts.entries())
    log.add({ type: 'traffic', since: at * S, time: (at + 1) * S, sentTo, ...rest });
  log.flush();
  return Object.values(crossRegionRates(log.pairs.get('') ?? new PairTraffic()));
}

const members = { n2: [1, 300, 328], n3: [1, 100, 128] } as const;

it('counts by member and by region give the same rates, and a silent second counts', () => {
  expect(ratesOf([{ members }, { members: {} }])).toEqual([50, 64, 0.25]);
  expect(ratesOf([{ regions: { us: members.n2, eu: members.n3 } }, { regions: {} }])).toEqual([50, 64, 0.25]);
});

it('a count covers its own interval, and is left out if that ends well after the load', () => {
  const late = { interval: [4 * S, 12 * S], members } as const;
  expect(ratesOf([undefined, { interval: [0, 4 * S], members }, late])).toEqual([25, 32, 0.25]);
});

it('the rates are 0 only where silence was counted', () => {
  expect(ratesOf([{ members: {} }])).toEqual([0, 0, 0]);
  expect(ratesOf([undefined])).toEqual([]);
  expect(ratesOf([{ members }], [])).toEqual([]);
});
