/**
 * For a property whose plan is outside the claimed fault model, separates the reason from the finding, so that neither
 * repeats.
 */

import { outOfModelText } from '../../domain/model/results/verdict-display.ts';
import type { PropertyResult } from '../../domain/model/verdict.ts';

export interface OutOfModelFinding {
  /** `outside the Byzantine fault model (...)` or `outside the fault model (...)`. */
  readonly why: string;
  /** The checker's finding, without the reason as a prefix. */
  readonly found: string;
}

/** Returns why a property is outside the fault model and what was found, or undefined if it is within the model. */
export function outOfModelOf({
  reason,
  exemptions,
  beyondClaims: outOfModelReason,
}: PropertyResult): OutOfModelFinding | undefined {
  if (outOfModelReason === undefined) return undefined;
  const why = outOfModelText(outOfModelReason, exemptions);
  // Strip the out-of-model prefix if the checker's reason repeats it.
  const head = `${why}: `;
  return { why, found: reason.replace(head, '') };
}
