/** Validates an adapter's opt-outs from what hearsay expects of every store. */

import { isPropertyName } from '../../domain/model/properties/catalogue.ts';
import type { AnySystem } from '../../domain/model/system.ts';
import { dataModelOf } from '../../domain/model/systems/system-capabilities.ts';
import { settingsOf } from '../../impl/protocol.ts';
import { UserError } from '../../util/errors.ts';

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
