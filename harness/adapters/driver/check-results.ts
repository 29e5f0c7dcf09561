/** Finds what is malformed in the results of an adapter's `view` and `operate`. */

import type { MemberObservation } from '../../../domain/model/system.ts';
import type { Data, MemberStatus } from '../../../impl/protocol.ts';
import { excerpt } from '../../../util/errors.ts';
import type { AdapterProblem } from '../adapter-errors.ts';
import { OBSERVATION_DETAILS } from '../observation.ts';
import { areEntries } from './entry-reporter.ts';

export const STATUSES: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left'];

export function observationProblem({ members: _, ...details }: MemberObservation): AdapterProblem | undefined {
  const { roles = [], entries = [] } = details;
  const unknown = Object.keys(details).find((key) => !OBSERVATION_DETAILS.some((known) => known === key));
  if (unknown !== undefined) {
    const hint = `put statuses into members, and beside it use only ${OBSERVATION_DETAILS.join(', ')}`;
    return { what: `the adapter's view() returned the unknown field ${excerpt(unknown)}`, hint };
  }
  if (!areEntries(entries, STATUSES)) {
    const hint = "write them as [{ id: 'n1-3f9a', member: 'n1', status: 'alive' }]";
    return { what: "the adapter's entries are not a list of view entries", hint };
  }
  if (Array.isArray(roles)) return undefined;
  return { what: "the adapter's roles are not an array", hint: "write them as ['leader']" };
}

export function outcomeProblem(f: string, isRead: boolean, outcome: unknown): AdapterProblem | undefined {
  const { type, value } = (outcome ?? {}) as { readonly type?: string; readonly value?: Data };
  const isWellFormed = type === 'fail' || type === 'info' || (type === 'ok' && (!isRead || isObject(value)));
  if (isWellFormed) return undefined;
  const actual = excerpt(JSON.stringify(outcome) ?? 'nothing');
  const expected = isRead ? "{ type: 'ok', value: { value } }, with null where nothing is stored" : "{ type: 'ok' }";
  return { what: `the adapter's operate() returned ${actual} for ${f}`, hint: `return ${expected}` };
}

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null;
