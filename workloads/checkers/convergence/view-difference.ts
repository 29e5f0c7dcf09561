/** The first point at which two views differ, and a witness of it. */

import { fieldsOf, isRecord } from '../../../domain/facts/data-fields.ts';
import type { PollResponse, Polls, ViewConvergence } from '../../../domain/facts/polls.ts';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { Witness } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp, names, truncate } from '../../../util/format.ts';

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

export function unequalWitness(
  { name: channel, role }: CheckedChannel,
  polls: Polls,
  unequal: ViewConvergence['unequal'],
): Witness | undefined {
  if (unequal === undefined) return undefined;
  const [a, b] = unequal.pair;
  const responses = polls.rounds.get(unequal.round);
  const first = responses?.get(a);
  const other = responses?.get(b);
  if (first === undefined || other === undefined) return undefined;
  const difference = firstDifference(polls.views.get(first.digest), polls.views.get(other.digest));
  const where =
    difference === undefined
      ? 'their digests differ; full views were not read at that time'
      : (describeAliveDifference(a, b, polls.views.get(first.digest), polls.views.get(other.digest)) ??
        `the first difference is at ${difference.path}: ${a} has ${truncate(difference.left)}, ${b} has ${truncate(difference.right)}`);
  const isData = role !== 'membership' || /^(values|numbers|stored)\b/.test(difference?.path ?? '');
  const lineOf = (member: string, { time, digest }: PollResponse, side: 'left' | 'right'): Data => {
    const line = { type: 'view', channel, round: unequal.round, member, time, digest };
    return difference === undefined ? line : { ...line, [difference.path]: difference[side] };
  };
  return {
    summary: `${a} and ${b} had different ${isData ? 'data' : 'views'} at ${formatTimestamp(Math.max(first.time, other.time))}; ${where}.`,
    lines: [lineOf(a, first, 'left'), lineOf(b, other, 'right')],
  };
}

/** Describes which members only one of two membership views lists as alive. Undefined if there are none. */
function describeAliveDifference(a: string, b: string, viewOfA?: Data, viewOfB?: Data): string | undefined {
  const aliveIn = (view?: Data) => new Set([...namesIn(fieldsOf(view).alive)].map(withoutLife));
  const [ofA, ofB] = [aliveIn(viewOfA), aliveIn(viewOfB)];
  const describeExtra = (observer: string, other: string, listed: Set<string>, others: Set<string>): string[] => {
    const onlyHere = [...listed].filter((name) => !others.has(name));
    return onlyHere.length === 0 ? [] : [`${observer} lists ${names(onlyHere)} as alive, and ${other} does not`];
  };
  return [...describeExtra(a, b, ofA, ofB), ...describeExtra(b, a, ofB, ofA)].join('; ') || undefined;
}

export const withoutLife = (item: string): string => item.replace(/\/\d+$/, '');

export function namesIn(list: Data | undefined): Set<string> {
  const items: readonly Data[] = Array.isArray(list) ? list : [];
  return new Set(items.filter((item) => typeof item === 'string'));
}
