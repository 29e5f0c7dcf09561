/** A stored plan has a mask in place of each secret setting. It can be checked so, but not run. */

import type { Setting } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import { addSecrets, isMasked, keepReadable, maskSetting } from '../../../util/mask.ts';
import type { Declarations } from '../claims/channel-claims.ts';
import { declarationOf } from '../claims/declarations.ts';
import type { Plan, PlannedChannel } from '../plan.ts';
import { declarationAt } from './upgrade.ts';

function settingOf(all: Declarations, channel: PlannedChannel, key: string): Setting<unknown> | undefined {
  const declaration = declarationOf(channel, all.values());
  return declaration && (declaration.settings[key] ?? declarationAt(declaration, 'new').settings[key]);
}

/** Only free text can be secret: numbers, switches and choices are not. */
export function addSecretSetting(key: string, setting: Setting<unknown> | undefined, value: unknown): void {
  if (setting === undefined || typeof value !== 'string') return;
  if (setting.values !== undefined) keepReadable(value);
  else addSecrets({ [`default-${key}`]: setting.default, [key]: value }, key);
}

/** Call before a plan is run or stored, since it may come from another thread. */
export function addSecretsOf({ seed, members, channels, faults }: Plan, declarations: Declarations): void {
  for (const channel of channels) {
    for (const [key, value] of settingsIn(channel)) addSecretSetting(key, settingOf(declarations, channel, key), value);
  }
  keepReadable(JSON.stringify([seed, members, faults, channels.map(({ name, protocol }) => [name, protocol])]));
}

const settingsIn = ({ settings, upgrade }: PlannedChannel) =>
  [settings, upgrade?.settings ?? {}].flatMap(Object.entries);

/** Restores the masked settings that were at their default. */
export function withUnmaskedDefaults(plan: Plan, declarations: Declarations): Plan {
  const channels = plan.channels.map((channel) => {
    const settings = Object.entries(channel.settings).map(([key, value]) => {
      const byDefault = isMasked(value) && String(settingOf(declarations, channel, key)?.default);
      // The mask in a URL does not say which password it was.
      return [
        key,
        byDefault && !value.includes('[masked]') && maskSetting(key, byDefault) === value ? byDefault : value,
      ];
    });
    return { ...channel, settings: Object.fromEntries(settings) };
  });
  return { ...plan, channels };
}

/** Throws a UserError, since members would otherwise run with the mask as their password. */
export function rejectMaskedSettings({ channels }: Plan): void {
  for (const channel of channels) {
    const line = [channel, channel.upgrade].flatMap((version) => version?.config?.lines ?? []).find(isMasked);
    if (line !== undefined)
      throw new UserError('the plan has a masked secret', line, 'write it into a copy of the plan');
    const [key] = settingsIn(channel).find(([, value]) => isMasked(value)) ?? [];
    if (key === undefined) continue;
    const name = `${channel.protocol}.${key}`;
    const flag = isMasked(channel.settings[key]) ? `pass it to nemesis with --set ${name}=VALUE, or ` : '';
    const hint = `${flag}write it into a copy of the plan`;
    throw new UserError(`the value of ${name} is a secret, which results do not store`, undefined, hint);
  }
}
