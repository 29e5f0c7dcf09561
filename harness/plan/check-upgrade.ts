/** Validates the settings of a channel's new version, for `--upgrade-to` and for plan files. */

import type { PlannedChannel } from '../../domain/model/plan.ts';
import { channelAt, ownSettings, type Upgradable } from '../../domain/model/plans/upgrade.ts';
import type { AnyDeclaration, Setting } from '../../impl/protocol.ts';
import { UserError } from '../../util/errors.ts';
import { isMasked } from '../../util/mask.ts';
import { checkSettingValues } from './check-settings.ts';

/** Throws a UserError. `where` names the source of the upgrade. */
export function checkUpgrade(
  channel: PlannedChannel,
  old: Upgradable<AnyDeclaration>,
  members: number,
  where: string,
): void {
  if (channel.upgrade === undefined) return;
  const { hasOwnSettings, needsBuild } = channel.upgrade;
  const protocol = hasOwnSettings && needsBuild ? old.newVersion : old;
  // Without its new build, the plan can be read but not run.
  if (protocol === undefined) return;
  const { settings: all } = channelAt(channel, 'new');
  const settings = protocol === old ? all : { ...ownSettings(protocol, all), ...channel.upgrade.settings };
  checkSettingValues(protocol.settings, settings, `${where}.settings`);
  const problem = Object.values(settings).some(isMasked) ? undefined : protocol.checkSettings?.(settings, members);
  if (problem !== undefined) throw new UserError(`${where}: ${problem}`, undefined, 'change the settings');
  const spec = protocol.settings as Readonly<Record<string, Setting<unknown>>>;
  // Signing keys are planned for the whole run, and the checks of an aggregation assume one schedule of epochs.
  const isFixed = (key: string): boolean =>
    spec[key]?.isFixed === true || key === 'signed' || protocol.role === 'aggregation';
  const fixed = Object.keys(channel.upgrade.settings).find((key) => key in old.settings && isFixed(key));
  if (fixed === undefined) return;
  const what = `${where} changes a setting that is fixed once the cluster has formed`;
  throw new UserError(what, `${channel.name}.${fixed}`, 'set it for the whole run with --set');
}
