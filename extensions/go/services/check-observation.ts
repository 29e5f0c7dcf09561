/**
 * Refuses what glue must not pass to `hearsay.Observe` or return to `hearsay.Watch`. A checker would blame the service
 * for it.
 */

import { isRecord } from '../../../domain/facts/data-fields.ts';
import type { Data } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';

const STATUSES: readonly unknown[] = ['alive', 'suspect', 'dead', 'left'];

/** Throws a UserError. */
export function checkObservation(observation: Data): void {
  if (!isRecord(observation) || typeof observation.kind !== 'string') {
    const hint = 'pass hearsay.Observe a map or struct with a kind, as in docs/reference/files.md';
    throw new UserError("the glue's observation has no kind", JSON.stringify(observation), hint);
  }
  if (observation.kind !== 'status') return;
  if (typeof observation.subject !== 'string')
    throw new UserError("the glue's status has no subject", JSON.stringify(observation), "add the member's name");
  if (!STATUSES.includes(observation.status)) {
    const hint = 'convert it to hearsay.Alive, Suspect, Dead or Left';
    throw new UserError('the glue reported an unknown status', String(observation.status), hint);
  }
}
