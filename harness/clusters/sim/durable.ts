/** Deep copies for the simulated disk, so that later changes to an object do not alter what was written. */
import type { Data } from '../../../impl/protocol.ts';

const DATA_DESCRIPTOR = { enumerable: true, configurable: true, writable: true } as const;

/**
 * Deep-copies with the semantics of a JSON round trip, as on a real cluster, but several times faster: undefined is
 * omitted from objects and becomes null in arrays, and non-finite numbers become null.
 */
export function durableCopy(data: Data): Data {
  if (typeof data === 'number') return Number.isFinite(data) ? data + 0 : null;
  if (typeof data !== 'object' || data === null) return data;
  if (isList(data)) return data.map(copyOfItem);
  const copy: Record<string, Data> = {};
  for (const key of Object.keys(data)) {
    const value = data[key];
    if (value === undefined) continue;
    // A plain assignment to this key would change the copy's prototype.
    if (key === '__proto__') Object.defineProperty(copy, key, { ...DATA_DESCRIPTOR, value: durableCopy(value) });
    else copy[key] = durableCopy(value);
  }
  return copy;
}

function copyOfItem(item: Data | undefined): Data {
  return item === undefined ? null : durableCopy(item);
}

function isList(data: object): data is readonly Data[] {
  return Array.isArray(data);
}
