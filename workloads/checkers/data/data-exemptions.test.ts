import { expect, it } from 'vitest';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { Exemptions } from '../common/exemptions.ts';
import { DataExemptions, withRecovery } from './data-exemptions.ts';

const WINDOW = { why: 'failover', fromMs: 5000, untilMs: 6000 };
const ofKey = new DataExemptions(new Exemptions([{ ...WINDOW, writes: { sinceMs: 3000, key: 'k' } }]));

it.each([
  ['k', 4000, 5000, false],
  ['k', 4000, 5001, true],
  ['k', 5999, 7000, true],
  ['k', 6000, 7000, false],
  ['other', 5000, 6000, false],
])('covers a read of %s from %i to %i ms: %s', (key, startMs, endMs, expected) => {
  expect(ofKey.coversRead(key, startMs * 1e6, endMs * 1e6)).toBe(expected);
});

it.each([
  [2000, 2999, 9000, false],
  [2000, 3000, 9000, true],
  [2000, 3000, 5000, false],
  [5999, 7000, 9000, true],
  [6000, 7000, 9000, false],
])('covers a write from %i to %i ms that is missing at %i ms: %s', (startMs, endMs, atMs, expected) => {
  expect(ofKey.coversWrite('k', startMs * 1e6, endMs * 1e6, atMs * 1e6)).toBe(expected);
});

it('covers all earlier writes of all keys by default', () => {
  expect(new DataExemptions(new Exemptions([WINDOW])).coversWrite('other', 0, 1, 9e9)).toBe(true);
});

it('extends an exemption by the recovery bound, unless it names its writes or has no end', () => {
  const unchanged = [
    { ...WINDOW, writes: { sinceMs: 3000 } },
    { why: 'failover', fromMs: 7000 },
  ];
  const claim = { property: 'lost-writes', channel: 'map', strength: 'guaranteed', rate: 0 } as const;
  const channel = { bounds: { convergenceMs: 700 } } as CheckedChannel;
  const { exemptions } = withRecovery({ ...claim, exemptions: new Exemptions([WINDOW, ...unchanged]) }, channel);
  expect(exemptions.list).toEqual([{ ...WINDOW, untilMs: 6700 }, ...unchanged]);
});
