/** Evaluates a protocol's `tolerates`, for the planner and the checkers. */

import type { AnyDeclaration, Tolerance } from '../../../impl/protocol.ts';
import type { PropertyName } from '../properties/catalogue.ts';
import type { CheckedChannel } from './channel-claims.ts';

/** A protocol with its settings, in a cluster of `n` members. */
export interface ConfiguredProtocol {
  readonly protocol: Pick<AnyDeclaration, 'name' | 'claims'> & {
    readonly tolerates?: readonly Tolerance[] | undefined;
  };
  readonly settings: Readonly<Record<string, unknown>>;
  readonly n: number;
}

export function configuredOf(channel: CheckedChannel, n: number): ConfiguredProtocol {
  return { protocol: channel, settings: channel.plan.settings, n };
}

/** Returns how many members may have this behaviour while the property still holds. */
export function toleratedMembers(
  { protocol, settings, n }: ConfiguredProtocol,
  behaviour: string,
  property: PropertyName,
): number {
  const counts = (protocol.tolerates ?? [])
    .filter(({ behaviours }) => behaviours === 'all' || behaviours.includes(behaviour))
    .filter(({ properties }) => properties.includes(property))
    .map(({ byzantineMembers }) => byzantineMembers(settings, n));
  return Math.max(0, ...counts);
}

/** Returns how many Byzantine members a real system tolerates. Its adapter gives one number for all claims. */
export function maxByzantineOf(
  { tolerates = [] }: Pick<ConfiguredProtocol['protocol'], 'tolerates'>,
  settings: unknown,
  n: number,
): number {
  return tolerates.find(({ behaviours }) => behaviours === 'all')?.byzantineMembers(settings, n) ?? 0;
}

export function claimedProperties({ protocol }: ConfiguredProtocol): PropertyName[] {
  return protocol.claims.filter(({ strength }) => strength !== 'none').map(({ property }) => property);
}

/** Returns the claimed properties that need not hold if `count` members have this behaviour. */
export function propertiesLost(configured: ConfiguredProtocol, behaviour: string, count: number): PropertyName[] {
  return claimedProperties(configured).filter((property) => toleratedMembers(configured, behaviour, property) < count);
}

/**
 * Returns the protocol's defences, whether on or off: the boolean settings, such as `signed`, with which it tolerates
 * more.
 */
export function defencesOf({ protocol, settings, n }: ConfiguredProtocol): string[] {
  const entriesWith = (key: string, value: boolean): number =>
    (protocol.tolerates ?? []).filter(({ byzantineMembers }) => byzantineMembers({ ...settings, [key]: value }, n) > 0)
      .length;
  return Object.keys(settings).filter(
    (key) => typeof settings[key] === 'boolean' && entriesWith(key, true) > entriesWith(key, false),
  );
}

/** Returns the settings that switch all of the protocol's defences on. */
export function defenceSettings(configured: ConfiguredProtocol): Record<string, true> {
  return Object.fromEntries(defencesOf(configured).map((key) => [key, true]));
}
