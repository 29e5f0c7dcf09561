/**
 * Converts the verdict.json of earlier releases, for showing it as it was stored. `check` does not need this, because it
 * computes the verdict again from the history.
 */

import { NOT_GUARANTEED, OUT_OF_MODEL, TOLERANCE_EXCEEDED } from '../../domain/model/results/verdict-display.ts';
import type { Failures, Outage, PropertyResult, RunVerdict } from '../../domain/model/verdict.ts';
import { migrateSloResult } from './slo-result.ts';

/** Takes the parsed file, in which any field that a later release added may be missing. */
export function migrateVerdict(stored: RunVerdict): RunVerdict {
  // Every release before 0.5.0, which added this field, had that version.
  const { hearsay = '0.1.0', clients } = stored;
  return {
    ...stored,
    hearsay,
    properties: stored.properties.map(withExemptions),
    slos: stored.slos.map(migrateSloResult),
    ...(clients && {
      clients: {
        ...withOutages(clients),
        membershipReads: clients.membershipReads ?? 0,
        faults: clients.faults.map(withOutages),
      },
    }),
  };
}

/** An exemption was only a text, so it has no intervals. */
function withExemptions(stored: PropertyResult): PropertyResult {
  if (stored.beyondClaims === undefined || stored.exemptions !== undefined) return stored;
  const reworded = (text: string): string =>
    text.replace(/^beyond the claimed tolerance/, TOLERANCE_EXCEEDED).replace(/^beyond the claims/, OUT_OF_MODEL);
  const why = reworded(stored.beyondClaims);
  const cause = why.startsWith(TOLERANCE_EXCEEDED)
    ? 'byzantine'
    : why.startsWith(NOT_GUARANTEED)
      ? 'unclaimed'
      : 'faults';
  return { ...stored, reason: reworded(stored.reason), beyondClaims: why, exemptions: [{ cause, why, fromMs: 0 }] };
}

function withOutages<Stored extends Failures>(stored: Stored): Stored {
  const { asked = [], reads, writes } = stored;
  return {
    ...stored,
    asked: asked.map(withBounds),
    ...(reads && { reads: withBounds(reads) }),
    ...(writes && { writes: withBounds(writes) }),
  };
}

function withBounds<Stored extends Outage>(stored: Stored): Stored {
  const { outageMs, lasts, boundsMs = [outageMs, lasts ? null : outageMs] } = stored;
  return { ...stored, boundsMs };
}
