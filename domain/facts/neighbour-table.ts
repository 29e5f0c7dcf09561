/**
 * A full neighbour table cuts links that no plan names, those of the driver included, and nothing records which or for
 * how long. Neither a pass nor a violation that a partition can cause is then evidence.
 */
import { definitionOf } from '../model/properties/catalogue.ts';
import { FULL_TABLE, FULL_TABLE_HINT } from '../model/recorded/neighbour-table.ts';
import type { PropertyResult } from '../model/verdict.ts';

/** Lost packets excuse neither a crash nor a value that no client wrote. */
function survivesLoss({ name, isLate, forms = [] }: PropertyResult): boolean {
  if (name === 'no-crash') return !isLate && forms.some(({ form }) => form !== 'at-start');
  return definitionOf(name).harm === 'corrupt-data' || forms.some(({ form }) => form === 'unwritten');
}

export function discountFullTable(property: PropertyResult): PropertyResult {
  const { verdict, forms: _, witness: __, ...rest } = property;
  if (verdict === 'not-applicable' || (verdict === 'invalid' && survivesLoss(property))) return property;
  return { ...rest, verdict: 'unknown', reason: `${FULL_TABLE}; ${FULL_TABLE_HINT}` };
}
