/** `--preload`: how much shared state there is before the first fault. */

import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { MAX_PRELOAD_KEYS, PRELOAD_VALUE_BYTES } from '../../../nemesis/contract/plan-limits.ts';
import { UserError } from '../../../util/errors.ts';
import { scaleOf, splitQuantity } from '../../../util/quantities.ts';
import { isSystem } from '../claims/declarations.ts';

/** Describes a number of keys with the size of their values: `2,048 keys (1 MB)`. */
export function describePreload(keys: number): string {
  const kilobytes = (keys * PRELOAD_VALUE_BYTES) / 2 ** 10;
  const [size, unit] = kilobytes < 2 ** 10 ? [kilobytes, 'kB'] : [kilobytes / 2 ** 10, 'MB'];
  return `${keys.toLocaleString('en')} ${keys === 1 ? 'key' : 'keys'} (${Number(size.toFixed(1))} ${unit})`;
}

/** Parses a number of keys, or the total size of their values. Returns the number of keys. */
export function parsePreload(text: string): number {
  const [number, unit] = splitQuantity(text);
  // As in memberlist's limit of 20 MB, units are powers of two.
  const bytes = number * scaleOf(unit.replace(/^([kmg])b$/i, '$1iB'), 'bytes');
  const keys = /^\d+$/.test(text.trim()) ? number : Math.ceil(bytes / PRELOAD_VALUE_BYTES);
  if (keys >= 1 && keys <= MAX_PRELOAD_KEYS) return keys;
  const hint = `write a number of keys, or a size such as 20MB, up to ${describePreload(MAX_PRELOAD_KEYS)}`;
  throw new UserError(Number.isNaN(keys) ? '--preload is not a size' : '--preload is out of range', text, hint);
}

/** Returns how many keys a protocol or system can be filled with: 0 if it has no shared state. */
export function maxPreloadKeys(declaration: AnyDeclaration): number {
  const {
    sharedState = isSystem(declaration) && declaration.workloads.includes('register') && !declaration.hasKeyPerMember
      ? {}
      : undefined,
  } = declaration;
  if (sharedState === undefined) return 0;
  return Math.min(
    MAX_PRELOAD_KEYS,
    Math.floor((sharedState.maxBytes ?? Number.POSITIVE_INFINITY) / PRELOAD_VALUE_BYTES),
  );
}
