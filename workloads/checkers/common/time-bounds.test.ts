import { expect, it } from 'vitest';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { Conditions } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, loss, Scenario } from './scenario.testkit.ts';
import { FaultEpisodes } from './time-bounds.ts';

/** Two episodes: from 2 to 4 s, and from 8 to 9 s. */
const LOSSES = [loss(2000, 3000), loss(2500, 4000), loss(8000, 9000)];

/** The whole plan's bound is 500 ms. */
function episodesOf(faults: readonly PlannedFault[], boundsUnder?: CheckedChannel['boundsUnder']): FaultEpisodes {
  const channels = [{ name: 'p', role: 'membership', bounds: { detectionMs: 500 } }];
  const context = new Scenario({ channels, faults }).finish().replay();
  return new FaultEpisodes(context, { ...(context.channels[0] as CheckedChannel), boundsUnder });
}

const secondPerFault = ({ effects }: Conditions) => ({ detectionMs: 1000 * effects.length });

it.each([
  [1999, 500],
  [2000, 2000],
  [7999, 2000],
  [8000, 1000],
  [15_000, 1000],
])('at %i ms the bound is that of the latest episode: %i ms', (atMs, detectionMs) => {
  expect(episodesOf(LOSSES, secondPerFault).boundsAt(atMs * 1e6)).toEqual({ detectionMs });
});

it('has no episodes if the bounds do not depend on faults', () => {
  const episodes = episodesOf(LOSSES);
  expect(episodes.boundsAt(3e9)).toEqual({ detectionMs: 500 });
  expect(episodes.earliestCause(4e9, ({ detectionMs = 0 }) => detectionMs)).toBe(3.5e9);
});

it('adds wall-clock faults and permanent crashes only to the episodes that they overlap', () => {
  const skew = (atMs: number, untilMs: number): PlannedFault => ({
    id: `skew-${atMs}`,
    type: 'clock-skew',
    targets: ['n1'],
    skewMs: 100,
    atMs,
    untilMs,
  });
  const seen: unknown[] = [];
  episodesOf(
    [...LOSSES, skew(1000, 2000), skew(3999, 8000), skew(4000, 8001), kill(['n3'], 6000, 7000, 'never')],
    ({ effects, isLater }) => {
      seen.push([effects.map(({ fault }) => fault), isLater]);
      return {};
    },
  );
  expect(seen).toEqual([
    [['loss-2000', 'loss-2500', 'skew-3999'], undefined],
    [['loss-8000', 'skew-4000', 'kill-n3-6000'], true],
  ]);
});

it.each([
  [1500, 1000],
  [3000, 1000],
  [5999, 2000],
  [6000, 4000],
  [9999, 8000],
  [10_000, 9000],
])('the earliest cause of an event at %i ms is at %i ms', (atMs, causeMs) => {
  expect(episodesOf(LOSSES, secondPerFault).earliestCause(atMs * 1e6, ({ detectionMs = 0 }) => detectionMs)).toBe(
    causeMs * 1e6,
  );
});
