/** Grows and shrinks the values of operations: a bug that needs a lot of data can be shown with a few large values. */

import type { PlannedOperation } from '../../../domain/model/plan.ts';
import type { Data } from '../../../impl/protocol.ts';

/** A value size that maps, rumors and broadcasts all accept. */
const LARGE_VALUE_BYTES = 512;
/** Padding character: easy to recognize, and stripped again if the failure does not need it. */
const PADDING = '.';

/** Pads the operation's text to the maximum size. An operation without text, or with a longer one, is unchanged. */
export function withLargeValue(operation: PlannedOperation): PlannedOperation {
  return withText(operation, (text) => text.padEnd(LARGE_VALUE_BYTES, PADDING));
}

/** Returns shrink candidates, best first: the operation with no padding, then with half. Empty if it has no padding. */
export function withSmallerValue(operation: PlannedOperation): readonly PlannedOperation[] {
  const candidates: PlannedOperation[] = [];
  withText(operation, (text) => {
    const bare = text.replace(/\.+$/, '');
    const paddingLength = text.length - bare.length;
    for (const kept of new Set([0, Math.floor(paddingLength / 2)])) {
      if (kept < paddingLength && bare !== '')
        candidates.push(withText(operation, () => bare.padEnd(bare.length + kept, PADDING)));
    }
    return text;
  });
  return candidates;
}

/** Maps the text that the operation writes or broadcasts: its value, or that value's `value` field. */
function withText(operation: PlannedOperation, change: (text: string) => string): PlannedOperation {
  const { value } = operation;
  if (typeof value === 'string') return { ...operation, value: change(value) };
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return operation;
  const fields = value as { readonly [key: string]: Data | undefined };
  if (typeof fields.value !== 'string') return operation;
  return { ...operation, value: { ...fields, value: change(fields.value) } };
}
