/**
 * Puts the settings and the configuration of `--upgrade-to` into a plan, and checks that a plan and its upgrade fit
 * each other.
 */

import { isDeepStrictEqual } from 'node:util';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan, PlannedChannel, PlannedUpgrade } from '../../../domain/model/plan.ts';
import { initialSize } from '../../../domain/model/plans/added-members.ts';
import { startsNewVersion, type Upgradable } from '../../../domain/model/plans/upgrade.ts';
import { configCaveats } from '../../../domain/model/systems/omitted-keys.ts';
import { type AnyDeclaration, type Data, type Setting, settingsOf } from '../../../impl/protocol.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import { findName } from '../../../util/find-name.ts';
import { parseSetting } from '../../plan/check-settings.ts';
import { checkUpgrade } from '../../plan/check-upgrade.ts';
import { withDeadline } from '../../plan/make-plan.ts';
import type { Profile } from '../../plan/plan-request.ts';
import type { Subject } from '../subjects/subject.ts';
import { ownUpgradeOf } from './own-settings.ts';
import type { UpgradeRequest } from './parse-upgrade.ts';
import { readSystemConfig, type SystemConfig } from './system-config.ts';

const FLAG = '--upgrade-to';

interface Target {
  readonly channel: PlannedChannel;
  readonly protocol: Upgradable<AnyDeclaration>;
}

/** Returns the plan with the subject's upgrade, if it has one. Throws a UserError. */
export function withUpgrade(plan: Plan, subject: Subject, profile: Profile = 'default'): Plan {
  const { upgrade: request, only } = subject;
  if (request === undefined) return plan;
  if (!startsNewVersion(plan) && request.isOptional !== true) {
    const hint = 'add --rollout, or give a fault of the plan "version": "new"';
    throw new UserError(`${FLAG} has no effect without a rollout`, undefined, hint);
  }
  const targets = targetsOf(plan, subject);
  const config = request.config === undefined ? undefined : readSystemConfig(request.config, subject);
  const overrides = request.settings.map((setting) => resolveSetting(setting, targets));
  const channels = targets.map((target) => {
    const own = overrides.filter(({ channel }) => channel === target.channel).map(({ key, value }) => [key, value]);
    const hasBuild = request.build !== undefined && (only !== undefined || target.protocol.newVersion !== undefined);
    const upgrade = request.own
      ? ownUpgradeOf(target.channel, target.protocol, request.own, profile)
      : upgradeOf(target, { config, hasBuild, profile, overrides: Object.fromEntries(own) });
    const { upgrade: _, ...plain } = target.channel;
    const channel = changesAnything(upgrade) ? { ...plain, upgrade } : plain;
    checkUpgrade(channel, target.protocol, initialSize(plan), FLAG);
    return channel;
  });
  if (request.own === undefined && channels.every((channel) => !('upgrade' in channel))) {
    const given = [request.config ?? [], request.settings.map(({ name, text }) => `${name}=${text}`)].flat().join(',');
    const hint = 'give values that differ from those at the start, or leave it out';
    throw new UserError(`${FLAG} changes nothing`, given || request.build, hint);
  }
  return withDeadline({ ...plan, channels }, knownTo(subject));
}

const knownTo = ({ choices, registry }: Subject) => [...choices.protocols, ...registry.catalog.protocols];

export function targetsOf({ channels }: Pick<Plan, 'channels'>, subject: Subject): Target[] {
  return channels.flatMap((channel) => {
    const protocol = declarationOf(channel, knownTo(subject));
    return protocol === undefined ? [] : [{ channel, protocol }];
  });
}

/** Finds the one channel that has the setting. Throws a UserError that names `flag`. */
export function resolveSetting(
  { name, text }: UpgradeRequest['settings'][number],
  targets: readonly Target[],
  flag = FLAG,
) {
  const all = targets.flatMap(({ channel, protocol }) =>
    Object.entries<Setting<unknown>>(protocol.settings).map(([key, setting]) => {
      return { channel, key, setting, fullName: `${channel.name}.${key}` };
    }),
  );
  const names = all.map(({ key, fullName }) => (name.includes('.') ? fullName : key));
  const declared = findName(name, names);
  const [match, ...more] = all.filter(({ key, fullName }) => key === declared || fullName === declared);
  if (match === undefined) {
    const hint = `hearsay list ${targets[0]?.channel.protocol} shows the settings`;
    throw unknownName(`${flag} names an unknown setting`, name, names, hint);
  }
  if (more.length > 0) throw new UserError('several protocols have this setting', name, `write ${match.fullName}`);
  return { ...match, value: parseSetting(match.setting, text, `${flag} ${name}`) as Data };
}

interface Changes {
  readonly config: SystemConfig | undefined;
  readonly overrides: PlannedChannel['settings'];
  readonly hasBuild: boolean;
  readonly profile: Profile;
}

/** Applies the changes on top of the upgrade that a stored plan may already have. */
function upgradeOf({ channel, protocol }: Target, { config, overrides, hasBuild, profile }: Changes): PlannedUpgrade {
  const defaults = settingsOf<Record<string, Data>>(protocol.settings, profile);
  const before = { ...defaults, ...channel.settings };
  // A new file replaces the old one, so what only the old one set returns to its default.
  const fromOldFile = Object.entries(channel.config?.settings ?? {}).filter(([key, value]) => before[key] === value);
  const fromFile = config && {
    ...Object.fromEntries(fromOldFile.map(([key]) => [key, defaults[key] as Data])),
    ...config.planned.settings,
  };
  const after = Object.entries({ ...channel.upgrade?.settings, ...fromFile, ...overrides });
  const settings = Object.fromEntries(after.filter(([key, value]) => before[key] !== value));
  const planned = config?.planned ?? channel.upgrade?.config;
  const hasOtherLines = planned !== undefined && !isDeepStrictEqual(planned.lines, channel.config?.lines ?? []);
  const changesMembers = hasBuild || Object.keys(settings).length > 0;
  const keepsConfig = hasOtherLines || (changesMembers && configCaveats({ config: planned }).length > 0);
  const needsBuild = hasBuild || channel.upgrade?.needsBuild === true;
  const hasOwnSettings = protocol.newVersion && channel.upgrade?.hasOwnSettings;
  return {
    settings,
    ...(keepsConfig && { config: planned }),
    ...(needsBuild && { needsBuild }),
    ...(hasOwnSettings && { hasOwnSettings }),
  };
}

const changesAnything = ({ settings, config, needsBuild }: PlannedUpgrade): boolean =>
  Object.keys(settings).length > 0 || config !== undefined || needsBuild === true;

/** Throws a UserError if the plan starts a new version that would be the same as the old one, or lacks its build. */
export function checkUpgradeTarget(plan: Plan, { upgrade: request }: Subject): void {
  if (!startsNewVersion(plan) || (request?.build ?? request?.own) !== undefined) return;
  if (plan.channels.some(({ upgrade }) => upgrade?.needsBuild === true)) {
    const hint = `add ${FLAG} with the new binary, image or module`;
    throw new UserError('the plan upgrades to another build, which plans do not name', undefined, hint);
  }
  const differs = ({ settings, upgrade }: PlannedChannel): boolean =>
    upgrade?.config !== undefined ||
    Object.entries(upgrade?.settings ?? {}).some(([key, value]) => settings[key] !== value);
  if (plan.channels.some(differs)) return;
  const hint = `add ${FLAG} with a binary, an image, a configuration file or NAME=VALUE`;
  throw new UserError('the plan has "version": "new", but nothing to upgrade to', undefined, hint);
}
