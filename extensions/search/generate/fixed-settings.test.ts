import { expect, it } from 'vitest';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { settingsOf } from '../../../impl/protocol.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { userErrorMessage } from '../../../util/user-error.testkit.ts';
import { checkSpace, generateTrial } from './generate-trial.ts';
import type { TrialSpace } from './trial-space.ts';

const SPACE: TrialSpace = {
  protocols: ['swim'],
  nodes: [4, 4],
  timeMs: [5000, 5000],
  settings: 'drawn',
  deploys: true,
};
const set = (key: string, text: string) => ({ overrides: [{ protocol: 'swim', key, text }] });

/** Returns the settings of each trial, and those after its upgrade. */
function settingsIn(space: Partial<TrialSpace>) {
  return Array.from({ length: 60 }, (_, i) => generateTrial({ ...SPACE, ...space }, `s${i}`, PLAN_CATALOG, NEMESES))
    .flatMap((plan) => plan?.channels ?? [])
    .flatMap(({ settings, upgrade }) => [settings, { ...settings, ...upgrade?.settings }]);
}

it('--set holds in every trial, while other settings vary', () => {
  const values = (space: Partial<TrialSpace>, key: string) => [...new Set(settingsIn(space).map((one) => one[key]))];
  expect(values({}, 'probeIntervalMs').length).toBeGreaterThan(1);
  expect(values(set('probeIntervalMs', '777'), 'probeIntervalMs')).toEqual([777]);
  expect(values(set('probeIntervalMs', '777'), 'probeTimeoutMs').length).toBeGreaterThan(1);
});

it('--profile production gives every trial the default timeouts', () => {
  const spec = PLAN_CATALOG.protocols.find(({ name }) => name === 'swim')?.settings ?? {};
  const [production, quick] = (['default', 'quick'] as const).map(
    (profile) => settingsOf(spec, profile).probeIntervalMs,
  );
  expect(production).not.toBe(quick);
  const found = settingsIn({ settings: 'production' }).map(({ probeIntervalMs }) => probeIntervalMs);
  expect(new Set(found)).toEqual(new Set([production]));
});

it('rejects an unknown setting before the search', () => {
  expect(userErrorMessage(() => checkSpace({ ...SPACE, ...set('nope', '1') }, PLAN_CATALOG))).toContain(
    'unknown setting',
  );
});
