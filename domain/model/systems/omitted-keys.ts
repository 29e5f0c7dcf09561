/** The keys of a system's configuration that a run does not apply, and what the user is told about them. */
import type { PlannedChannel, PlannedConfig } from '../plan.ts';

/** The member's command sets an equivalent address, port, directory or name. */
export const SET_BY_HEARSAY = 'set by hearsay';
/** The feature is on, with keys, certificates or passwords that are made for the run. */
export const REPLACED = 'replaced for the run';
/** By the system's documentation, the key cannot affect a verdict or a metric. */
export const NO_EFFECT = 'no effect on results';

export const HARMLESS = [SET_BY_HEARSAY, REPLACED, NO_EFFECT];

/** Part of each caveat that says that the members ran with another configuration than the user's. */
export const MAY_DIFFER = 'so results may differ';

export const isConfigCaveat = (caveat: string): boolean => caveat.includes(MAY_DIFFER);

/** What a result line says about such caveats. */
export const configPhrase = (caveats: readonly string[] = []): string =>
  caveats.some(isConfigCaveat) ? ', config partly applied' : '';

export function keysByReason({ left = {} }: Pick<PlannedConfig, 'left'>): [reason: string, keys: string[]][] {
  const groups = new Map(Object.values(left).map((reason): [string, string[]] => [reason, []]));
  for (const [key, reason] of Object.entries(left)) groups.get(reason)?.push(key);
  return [...groups];
}

/** Names the keys that were omitted for any but the three reasons above, with one caveat for each file. */
export function configCaveats({ config, upgrade }: Pick<PlannedChannel, 'config' | 'upgrade'>): string[] {
  return [config ?? [], upgrade?.config ?? []].flat().flatMap((planned) => {
    const groups = keysByReason(planned)
      .filter(([reason]) => !HARMLESS.includes(reason))
      .map(([reason, keys]) => `${keys.join(', ')} (${reason})`);
    return groups.length === 0 ? [] : `part of ${planned.file} is not applied, ${MAY_DIFFER}: ${groups.join('; ')}`;
  });
}
