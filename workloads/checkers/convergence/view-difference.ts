/** The first point at which two views differ. */

import { isRecord } from '../../../harness/facts/data-fields.ts';
import { canonicalJson } from '../../../harness/model/canonical-json.ts';
import type { Data } from '../../../impl/protocol.ts';

export interface ViewDifference {
  /** For example `k3` or `alive[2]`; `view` if the views differ at the top level. */
  readonly path: string;
  /** Canonical JSON of each side, or `nothing` if that side lacks the item. */
  readonly left: string;
  readonly right: string;
}

/** Returns the first differing item in key or index order. Undefined if the views are equal or one is missing. */
export function firstDifference(left: Data | undefined, right: Data | undefined): ViewDifference | undefined {
  if (left === undefined || right === undefined || canonicalJson(left) === canonicalJson(right)) return undefined;
  return differenceAt('', left, right, 2);
}

function differenceAt(path: string, left: Data | undefined, right: Data | undefined, depth: number): ViewDifference {
  if (depth > 0 && isList(left) && isList(right) && !(isEntry(left) && isEntry(right))) {
    for (let i = 0; i < Math.max(left.length, right.length); i++) {
      if (canonicalOrNothing(left[i]) !== canonicalOrNothing(right[i])) {
        return differenceAt(`${path}[${i}]`, left[i], right[i], depth - 1);
      }
    }
  } else if (depth > 0 && isRecord(left) && isRecord(right)) {
    for (const key of [...new Set([...Object.keys(left), ...Object.keys(right)])].sort()) {
      if (canonicalOrNothing(left[key]) !== canonicalOrNothing(right[key])) {
        return differenceAt(path === '' ? key : `${path}.${key}`, left[key], right[key], depth - 1);
      }
    }
  }
  return { path: path === '' ? 'view' : path, left: canonicalOrNothing(left), right: canonicalOrNothing(right) };
}

function canonicalOrNothing(value: Data | undefined): string {
  return value === undefined ? 'nothing' : canonicalJson(value);
}

function isList(value: Data | undefined): value is readonly Data[] {
  return Array.isArray(value);
}

/** Returns whether the list is a [version, value] entry, which is reported as a unit. */
function isEntry(value: readonly Data[]): boolean {
  return value.length === 2 && typeof value[0] === 'string';
}
