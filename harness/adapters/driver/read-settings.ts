/** Reads the settings of members that are already running. */

import type { AnySystem, Member } from '../../../domain/model/system.ts';
import { excerpt } from '../../../util/errors.ts';
import type { SettingsReport } from '../../clusters/common/backend.ts';
import { describeMemberError } from './describe-error.ts';
import { withStallAwareTimeout } from './timeouts.ts';

const ATTEMPTS = 3;
const RETRY_MS = 300;
const TIMEOUT_MS = 20_000;
/** How long the other members may take once one has responded. They may be down. */
const GRACE_MS = 3000;

/** Returns one report for each member. Never rejects. */
export function readAllSettings(
  system: Pick<AnySystem, 'readSettings'>,
  members: readonly Member[],
): Promise<SettingsReport[]> {
  const read = async (member: Member): Promise<SettingsReport> => {
    for (let attempt = 1; ; attempt++) {
      try {
        return { settings: (await system.readSettings?.(member)) ?? {} };
      } catch (error) {
        if (attempt === ATTEMPTS) throw error;
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
  };
  const reads = members.map((member) => withStallAwareTimeout(TIMEOUT_MS, read(member)));
  const first = Promise.any(reads).catch(() => undefined);
  return Promise.all(
    reads.map((reading, index) =>
      first
        .then(() => withStallAwareTimeout(GRACE_MS, reading))
        .catch((error) => ({ settings: {}, problem: excerpt(describeMemberError(error, members[index])) })),
    ),
  );
}
