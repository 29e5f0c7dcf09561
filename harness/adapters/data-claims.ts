/** What hearsay expects of every store, unless its adapter opts out. */

import type { Claim } from '../../impl/protocol.ts';
import { settingsOf } from '../../impl/protocol.ts';
import { DEFAULT_CLAIM_SOURCE } from '../model/claims/channel-claims.ts';
import { UserError } from '../model/errors.ts';
import { isPropertyName } from '../model/properties/catalogue.ts';
import type { AnySystem } from '../model/system.ts';
import { dataModelOf } from '../model/systems/system-capabilities.ts';
import { isDataWorkload } from '../model/systems/system-data.ts';

export const phantomClaimOf = (adapter: Partial<AnySystem>): Claim<unknown> => ({
  property: 'phantom-values',
  strength: 'guaranteed',
  statement: 'every stored value was written by a client',
  source: `${DEFAULT_CLAIM_SOURCE} for every store`,
  beyond: (settings) => dataModelOf(adapter).skippedChecks(settings)['phantom-values'],
});

/** Whether a store has claims of its own, and none about phantom values. */
export const lacksPhantomClaim = ({ workloads = [], claims = [] }: Partial<AnySystem>): boolean =>
  workloads.some(isDataWorkload) && claims.length > 0 && claims.every(({ property }) => property !== 'phantom-values');

/** Throws a UserError unless each opt-out names a check and gives a reason. */
export function checkSkippedDataChecks(adapter: Partial<AnySystem>, path: string): void {
  if (adapter.skipDataChecks === undefined) return;
  const skipped = dataModelOf(adapter).skippedChecks(settingsOf(adapter.settings ?? {}, 'default'));
  const isValid = ([check, why]: [string, unknown]): boolean =>
    isPropertyName(check) &&
    (check === 'convergence' || check === 'phantom-values') &&
    (why === undefined || (typeof why === 'string' && why.trim() !== ''));
  if (typeof skipped === 'object' && Object.entries(skipped).every(isValid)) return;
  throw new UserError(
    `skipDataChecks in ${path} must give a reason for convergence or phantom-values`,
    JSON.stringify(skipped),
    "write { convergence: 'each member is a separate cache' }",
  );
}
