/** Changes some settings of a trial at random. */

import { defencesOf } from '../../../domain/model/claims/tolerance.ts';
import { settingAccepts } from '../../../harness/plan/check-settings.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import { type AnyDeclaration, type Setting, settingsOf } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';

/** Probability of varying a protocol's settings at all, and then of changing each single setting. */
const VARY_SETTINGS_P = 0.5;
const CHANGE_SETTING_P = 0.25;
/** Probability of enabling a protocol's defence (such as signatures) in a plan with Byzantine members. */
const DEFENCE_P = 0.8;
/** Multipliers for a numeric setting: large enough to matter, small enough to keep the value sensible. */
const FACTORS = [0.25, 0.5, 0.75, 1.5, 2] as const;

export function sampleSettings(
  protocol: AnyDeclaration,
  {
    seed,
    nodes,
    isByzantine,
    hasDeployment,
  }: { seed: string; nodes: number; isByzantine: boolean; hasDeployment: boolean },
): SettingOverride[] {
  const random = split(seed, 'settings', protocol.name);
  const settings: Record<string, unknown> = settingsOf<Record<string, unknown>>(protocol.settings, 'quick');
  const defence = isByzantine && random.next() < DEFENCE_P ? defenceOf(protocol, settings, nodes) : undefined;
  if (defence !== undefined) settings[defence] = true;
  const overrides: SettingOverride[] =
    defence === undefined ? [] : [{ protocol: protocol.name, key: defence, text: 'true' }];
  if (random.next() >= VARY_SETTINGS_P) return overrides;
  for (const [key, setting] of Object.entries<Setting<unknown>>(protocol.settings)) {
    // Skipped without a random draw, so that adding such a setting changes no other.
    if (setting.variedIn === 'none' || (setting.variedIn === 'deployments' && !hasDeployment)) continue;
    if (random.next() >= CHANGE_SETTING_P || key === defence) continue;
    const before = settings[key];
    const value = sampleValue(setting, before, random.int(1 << 16));
    if (value === undefined || value === before) continue;
    settings[key] = value;
    // Revert a value that conflicts with the settings sampled so far.
    if (protocol.checkSettings?.(settings, nodes) !== undefined) settings[key] = before;
    else overrides.push({ protocol: protocol.name, key, text: String(value), isSampled: true });
  }
  return overrides;
}

/**
 * Returns the key of a boolean setting, such as signatures, that makes the protocol tolerate more Byzantine behaviours.
 */
function defenceOf(
  protocol: AnyDeclaration,
  settings: Readonly<Record<string, unknown>>,
  n: number,
): string | undefined {
  return defencesOf({ protocol, settings, n }).find(
    (key) => settings[key] === false && protocol.settings[key]?.variedIn !== 'none',
  );
}

/**
 * Returns an alternative value for a setting, selected by the random integer `roll`. Undefined if there is no valid
 * one.
 */
function sampleValue(setting: Setting<unknown>, before: unknown, roll: number): unknown {
  if (setting.values !== undefined) return setting.values[roll % setting.values.length];
  if (typeof before === 'boolean') return !before;
  if (typeof before !== 'number') return undefined;
  if (before === 0 && setting.alternatives !== undefined) {
    return setting.alternatives[roll % setting.alternatives.length];
  }
  const scaled = before * (FACTORS[roll % FACTORS.length] ?? 1);
  const value = setting.integer === true ? Math.round(scaled) : Math.round(scaled * 1000) / 1000;
  return settingAccepts(setting, value) ? value : undefined;
}
