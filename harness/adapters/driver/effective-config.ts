/** Compares the configuration that a member reports with the one that it was given. */

import type { AnySystem, Member } from '../../../domain/model/system.ts';
import type { Observation } from '../../../impl/protocol.ts';
import { excerpt } from '../../../util/errors.ts';
import { describeMemberError } from './describe-error.ts';

export type ConfigObservation = Extract<Observation, { kind: 'config' }>;

const ATTEMPTS = 3;
const RETRY_MS = 1000;

/** Resolves to undefined if the member has no configuration file, or if its system cannot report one. */
export async function compareConfig(
  system: Pick<AnySystem, 'readBackConfig'>,
  member: Member,
): Promise<ConfigObservation | undefined> {
  if (member.config === undefined || member.isForeign === true || system.readBackConfig === undefined) return undefined;
  for (let attempt = 1; ; attempt++) {
    try {
      const [equal, unreported, differences]: [string[], string[], string[]] = [[], [], []];
      for (const [key, { configured, effective }] of Object.entries(await system.readBackConfig(member))) {
        if (effective === undefined) unreported.push(key);
        else if (effective === configured) equal.push(key);
        else differences.push(`${key} is "${excerpt(String(effective))}", not "${excerpt(String(configured))}"`);
      }
      return { kind: 'config', equal, unreported, differences };
    } catch (error) {
      if (attempt === ATTEMPTS)
        return { kind: 'config', equal: [], unreported: [], differences: [], error: describeMemberError(error) };
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}
