/** Checks that a protocol's settings are complete, known and in range, for `--set` and for plan files. */

import { addSecretSetting } from '../../domain/model/plans/secret-settings.ts';
import type { Setting, SettingsSpec } from '../../impl/protocol.ts';
import { UserError, unknownName } from '../../util/errors.ts';
import { findName } from '../../util/find-name.ts';

/** The settings specification of any protocol. */
export type AnySettingsSpec = SettingsSpec<Record<string, unknown>>;

/** Describes the values that a setting accepts, for error messages. */
export function describeSetting(setting: Setting<unknown>): string {
  if (setting.values !== undefined) return `one of ${setting.values.map(String).join(', ')}`;
  if (typeof setting.default === 'boolean') return 'true or false';
  if (typeof setting.default !== 'number') return `a ${typeof setting.default}`;
  const kind = setting.integer === true ? 'an integer' : 'a number';
  return `${kind}${describeRange(setting)} (${setting.unit})`;
}

function describeRange({ min, max }: Setting<unknown>): string {
  if (min === undefined) return max === undefined ? '' : ` of at most ${max}`;
  return max === undefined ? ` of at least ${min}` : ` from ${min} to ${max}`;
}

export function settingAccepts(setting: Setting<unknown>, value: unknown): boolean {
  if (setting.values !== undefined) return setting.values.includes(value);
  if (typeof value !== typeof setting.default) return false;
  if (typeof value !== 'number') return true;
  if (!Number.isFinite(value) || (setting.integer === true && !Number.isInteger(value))) return false;
  return value >= (setting.min ?? Number.NEGATIVE_INFINITY) && value <= (setting.max ?? Number.POSITIVE_INFINITY);
}

/** Whether the system runs with the setting's minimum instead of this value. */
export const isRaised = ({ isRaisedToMin, min = 0 }: Setting<unknown>, value: unknown): boolean =>
  isRaisedToMin === true && typeof value === 'number' && value > 0 && value < min;

/**
 * Throws a UserError for the first unknown, missing or out-of-range setting. `where` is a path such as
 * `channels[0].settings`.
 */
export function checkSettingValues(
  spec: AnySettingsSpec,
  values: Readonly<Record<string, unknown>>,
  where: string,
): void {
  for (const key of Object.keys(values)) {
    if (!Object.hasOwn(spec, key)) {
      const all = Object.keys(spec);
      throw unknownName(`${where} has an unknown setting`, key, all, `valid settings: ${all.join(', ')}`);
    }
  }
  for (const [key, setting] of Object.entries(spec)) {
    if (!Object.hasOwn(values, key)) {
      throw new UserError(
        `${where} is missing the setting ${key}`,
        undefined,
        `add it; its default is ${setting.default}`,
      );
    }
    const value = values[key];
    addSecretSetting(key, setting, value);
    if (!settingAccepts(setting, value) && !isRaised(setting, value)) {
      const hint = `expected ${describeSetting(setting)}`;
      throw new UserError(`${where}.${key} is out of range`, JSON.stringify(value), hint);
    }
  }
}

/** Parses a setting's value, as written after `--set protocol.key=`. Throws a UserError. */
export function parseSetting(setting: Setting<unknown>, text: string, what: string): unknown {
  const trimmed = text.trim();
  const candidates: unknown[] = [
    findName(trimmed, setting.values?.filter((value) => typeof value === 'string') ?? []) ?? trimmed,
  ];
  if (/^(true|false)$/i.test(trimmed)) candidates.push(trimmed.toLowerCase() === 'true');
  if (/^[+-]?\d+(\.\d+)?$/.test(trimmed)) candidates.push(Number(trimmed));
  const value = candidates.find((candidate) => settingAccepts(setting, candidate) || isRaised(setting, candidate));
  if (value !== undefined) return value;
  const single = /,|\.\./.test(text) ? 'this command takes one value per setting (only nemesis sweeps several): ' : '';
  throw new UserError(`${what} is out of range`, text, `${single}expected ${describeSetting(setting)}`);
}
