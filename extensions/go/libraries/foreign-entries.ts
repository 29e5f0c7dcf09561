/** Removes foreign members from a library's views, so that a merge violates only the property that checks for it. */
import type { Data } from '../../../impl/protocol.ts';

/** Drops the list entries and keys that begin with a foreign member's name, such as `foreign-1/2`. */
export function withoutForeign(view: Data, foreign: readonly string[]): Data {
  if (foreign.length === 0 || typeof view !== 'object' || view === null) return view;
  const isOurs = (entry: unknown): boolean =>
    typeof entry !== 'string' || !foreign.includes(/^[a-z0-9-]*/.exec(entry)?.[0] ?? '');
  if (Array.isArray(view)) return view.filter(isOurs).map((entry) => withoutForeign(entry, foreign));
  const entries = Object.entries(view).filter(([key]) => isOurs(key));
  return Object.fromEntries(entries.map(([key, entry]) => [key, withoutForeign(entry ?? null, foreign)]));
}
