/** The settings of a new version that has its own declaration, defaults, `--set` and `--config`. */

import { isDeepStrictEqual } from 'node:util';
import type { PlannedChannel, PlannedConfig, PlannedUpgrade } from '../../../domain/model/plan.ts';
import type { Upgradable } from '../../../domain/model/plans/upgrade.ts';
import { type AnyDeclaration, type Data, type Setting, settingsOf } from '../../../impl/protocol.ts';
import { unknownName } from '../../../util/errors.ts';
import { parseSetting } from '../../plan/check-settings.ts';
import type { Profile, SettingOverride } from '../../plan/plan-request.ts';
import type { Subject } from '../subjects/subject.ts';
import type { OwnSettings } from './parse-upgrade.ts';
import type { OptionsWith } from './run-options.ts';
import { loadSystemConfig } from './system-config.ts';

interface Configured {
  readonly subject: Subject;
  readonly request: { readonly planning: OptionsWith<'planning'> };
}

const NO_CONFIG: PlannedConfig = { file: 'no file', settings: {}, lines: [] };

/** Rejects with a UserError. */
export async function ownSettingsOf(old: Configured, next: Configured): Promise<OwnSettings> {
  const { set = [], config, profile } = next.request.planning;
  const { set: oldSet = [], config: oldConfig, profile: oldProfile } = old.request.planning;
  // A renamed adapter runs under its old name.
  const nameOf = (name: string): string => (name === next.subject.only?.name && old.subject.only?.name) || name;
  return {
    profile: profile === oldProfile ? undefined : (profile ?? next.subject.defaults.profile),
    oldSet,
    set: set.map((override) => ({ ...override, protocol: nameOf(override.protocol) })),
    config: (await loadSystemConfig(config, next.subject))?.planned ?? (oldConfig ? NO_CONFIG : undefined),
  };
}

/** Throws a UserError. */
export function ownUpgradeOf(
  channel: PlannedChannel,
  protocol: Upgradable<AnyDeclaration>,
  own: OwnSettings,
  oldProfile: Profile,
): PlannedUpgrade {
  const spec: Readonly<Record<string, Setting<unknown>>> = (protocol.newVersion ?? protocol).settings;
  const textsOf = (set: readonly SettingOverride[]) =>
    new Map(set.filter((each) => each.protocol === channel.protocol).map(({ key, text }) => [key, text]));
  const [oldTexts, texts] = [textsOf(own.oldSet), textsOf(own.set)];
  const unknown = [...texts.keys()].find((key) => !Object.hasOwn(spec, key) && !oldTexts.has(key));
  if (unknown !== undefined)
    throw unknownName('the new version has no such setting', unknown, Object.keys(spec), 'remove it from --set');
  const oldDefaults = settingsOf<Record<string, Data>>(protocol.settings, oldProfile);
  const defaults = settingsOf<Record<string, Data>>(
    (protocol.newVersion ?? protocol).settings,
    own.profile ?? oldProfile,
  );
  const config = own.config ?? channel.upgrade?.config ?? channel.config;

  const valueFor = (key: string, setting: Setting<unknown>): unknown => {
    const [text, before] = [texts.get(key), channel.settings[key]];
    // Only the plan has the value that a sweep has chosen for both sides.
    if (text !== undefined) return text === oldTexts.get(key) ? before : parseSetting(setting, text, `--set ${key}`);
    if (channel.upgrade !== undefined) return channel.upgrade.settings[key] ?? before ?? defaults[key];
    const isFromOldSide = before === oldDefaults[key] || before === channel.config?.settings[key] || oldTexts.has(key);
    // Any other value is from a preset or a stored plan, which apply to both sides.
    return (isFromOldSide ? undefined : before) ?? config?.settings[key] ?? defaults[key];
  };
  const values = Object.entries(spec).map(([key, setting]) => [key, valueFor(key, setting) as Data] as const);
  return {
    settings: Object.fromEntries(values.filter(([key, value]) => channel.settings[key] !== value)),
    ...(!isDeepStrictEqual(config?.lines ?? [], channel.config?.lines ?? []) && { config }),
    ...(protocol.newVersion && { needsBuild: true, hasOwnSettings: true }),
  };
}
