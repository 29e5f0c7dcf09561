/** The two sides of an upgrade: what members run as the `old` and as the `new` version. */
import { type AnyDeclaration, type Data, settingsOf } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { maskSetting } from '../../../util/mask.ts';
import type { Plan, PlannedChannel } from '../plan.ts';

/** Returns the version that a fault gives its targets, or undefined if they keep theirs. */
export function versionSetBy(fault: PlannedFault): Version | undefined {
  const effect = processOf(fault);
  return effect?.action === 'pause' ? undefined : effect?.version;
}

export const startsNewVersion = ({ faults, members }: Pick<Plan, 'faults' | 'members'>): boolean =>
  members.some(({ version }) => version === 'new') || faults.some((fault) => versionSetBy(fault) === 'new');

/** Returns the version of a member's first process. */
export function firstVersionOf({ faults, members }: Pick<Plan, 'faults' | 'members'>, member: string): Version {
  const addition = faults.find((fault) => processOf(fault)?.action === 'add' && targetsOf(fault).includes(member));
  return (addition && versionSetBy(addition)) ?? members.find(({ name }) => name === member)?.version ?? 'old';
}

/** Returns the channel as members of this version run it. */
export function channelAt({ upgrade, ...channel }: PlannedChannel, version: Version): PlannedChannel {
  if (version === 'old' || upgrade === undefined) return channel;
  const config = upgrade.config ?? channel.config;
  return { ...channel, settings: { ...channel.settings, ...upgrade.settings }, ...(config && { config }) };
}

/** A protocol or an adapter, with the module that is its new version. */
export type Upgradable<Known> = Known & { readonly newVersion?: Known | undefined };

/** The settings that only a protocol's new version has are not in the plan, and get their defaults. */
export const withDefaults = ({ settings: spec }: AnyDeclaration, settings: PlannedChannel['settings']) => ({
  ...settingsOf<Record<string, Data>>(spec, 'default'),
  ...settings,
});

/** Like `withDefaults`, but without the settings that only the other version has. */
export function ownSettings(
  { settings: spec }: Pick<AnyDeclaration, 'settings'>,
  settings: PlannedChannel['settings'],
): PlannedChannel['settings'] {
  const defaults = Object.entries(settingsOf<Record<string, Data>>(spec, 'default'));
  return Object.fromEntries(defaults.map(([key, value]) => [key, settings[key] ?? value]));
}

export const declarationAt = <Known>(known: Upgradable<Known>, version: Version | undefined): Known =>
  (version === 'new' ? known.newVersion : undefined) ?? known;

/** Returns a real system's plan as if all members started with `next`, its new adapter. */
export function newVersionPlan(plan: Plan, next: Pick<AnyDeclaration, 'name' | 'settings'>): Plan {
  const channels = plan.channels
    .map((channel) => channelAt(channel, 'new'))
    .map((channel) => ({ ...channel, protocol: next.name, settings: ownSettings(next, channel.settings) }));
  return { ...plan, channels };
}

export interface Side<Known> {
  readonly protocol: Known;
  readonly settings: PlannedChannel['settings'];
}

/** Returns what the new version of a channel runs, or undefined if the upgrade does not touch the channel. */
export function newSideOf<Known extends AnyDeclaration>(
  channel: PlannedChannel,
  protocol: Upgradable<Known>,
): Side<Known> | undefined {
  const { newVersion } = protocol;
  const { settings } = channelAt(channel, 'new');
  if (newVersion !== undefined) return { protocol: newVersion, settings: withDefaults(newVersion, settings) };
  return channel.upgrade === undefined ? undefined : { protocol, settings };
}

/**
 * Describes the part of an upgrade that is in the plan, as in `nodeTimeoutMs 15000 → 5000`. Undefined if there is none.
 */
export function describeUpgrade({ channels }: Pick<Plan, 'channels'>): string | undefined {
  const changes = channels.flatMap(({ name, settings, upgrade }) => [
    ...Object.entries(upgrade?.settings ?? {}).map(
      ([key, value]) => `${name}.${key} ${maskSetting(key, settings[key] ?? 'default')} → ${maskSetting(key, value)}`,
    ),
    ...(upgrade?.config === undefined ? [] : [`configuration from ${upgrade.config.file}`]),
  ]);
  return changes.length === 0 ? undefined : `upgrade: ${changes.join(', ')}`;
}
