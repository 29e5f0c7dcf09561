/** Converts values that cross between the caller's thread and the worker thread. */

import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { UserError } from '../../util/errors.ts';

/**
 * Makes options safe for structured cloning. A file URL becomes its path. Functions, and objects nested deeper than any
 * option, become strings, so that an invalid value is rejected by the option's parser rather than by the clone
 * algorithm.
 */
export function cloneable<T>(value: T, depth = 2): T {
  if (value instanceof URL) return (value.protocol === 'file:' ? fileURLToPath(value) : value.href) as T;
  if (typeof value === 'function' || typeof value === 'symbol') return String(value) as T;
  if (typeof value !== 'object' || value === null) return value;
  // The entries of a Map or a Set are no properties, so its copy would be empty.
  if (Symbol.iterator in value && !Array.isArray(value)) return String(value) as T;
  return depth === 0 ? (String(value) as T) : mapValues(value, (item) => cloneable(item, depth - 1));
}

/** For steps, which nest to any depth. The parser refuses cycles. */
export function cloneableSteps<T>(steps: T): T {
  try {
    return steps === undefined ? steps : deserialize(serialize(steps));
  } catch {
    throw new UserError('steps must be plain data, with little nesting', undefined, 'remove any function from them');
  }
}

/**
 * Deep-copies a received value into this realm. Jest runs tests in a separate realm, and `toStrictEqual` rejects
 * foreign objects.
 */
export function inThisRealm<T>(value: T): T {
  return typeof value === 'object' && value !== null ? mapValues(value, inThisRealm) : value;
}

function mapValues<T extends object>(value: T, convert: (item: unknown) => unknown): T {
  if (Array.isArray(value)) return Array.from(value, (item) => convert(item)) as T;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, convert(item)])) as T;
}
