/** Tests the declaration only: dskit is too large to build in CI. */
import { expect, it } from 'vitest';
import { settingsOf } from '../../../../impl/protocol.ts';
import { conditionsOf } from '../../../model/conditions.ts';
import { planOf } from '../../../test/e2e/scenario.testkit.ts';
import { dskitBounds, dskitClaims } from './claims.ts';
import { type DskitSettings, dskitFlags, dskitSettings } from './settings.ts';

const DEFAULTS = settingsOf(dskitSettings, 'default');
const conditionsUnder = (faults: Record<string, string | true>) =>
  conditionsOf(planOf('dskit', faults, { protocols: ['dskit'] }), 'sim');

it('gives a plan without the later settings their defaults', () => {
  const released = Object.entries(DEFAULTS).filter(([key]) => !dskitSettings[key as keyof DskitSettings].isLater);
  const stored = Object.fromEntries(released) as DskitSettings;
  expect(dskitFlags(stored, 'ours')).toEqual(dskitFlags(DEFAULTS, 'ours'));
  expect(dskitFlags(stored, 'ours')).toContain('-ring.heartbeat-timeout=60000ms');
  expect(dskitBounds(stored, conditionsUnder({}))).toEqual(dskitBounds(DEFAULTS, conditionsUnder({})));
});

it('claims convergence after a partition only with a rejoin interval', () => {
  const { beyond } = dskitClaims.find(({ property }) => property === 'convergence') ?? {};
  expect(beyond?.(DEFAULTS, conditionsUnder({ partition: true }))).toContain('rejoinMs');
  expect(beyond?.({ ...DEFAULTS, rejoinMs: 60_000 }, conditionsUnder({ partition: true }))).toBeUndefined();
  expect(beyond?.(DEFAULTS, conditionsUnder({ kill: true }))).toBeUndefined();
});
