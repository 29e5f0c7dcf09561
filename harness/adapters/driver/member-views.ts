/** What the driver derives from the views that an adapter returns. */

import type { MemberView } from '../../../domain/model/system.ts';
import type { Data, MemberStatus } from '../../../impl/protocol.ts';
import { names } from '../../../util/format.ts';

export interface StatusChange {
  readonly subject: string;
  readonly status: MemberStatus;
}

/**
 * Lists the changes of status between two views. A member that is no longer listed counts as dead, unless it was dead
 * or had left.
 */
export function changesBetween(before: MemberView, after: MemberView): StatusChange[] {
  const changed = Object.entries(after).filter(([subject, status]) => before[subject] !== status);
  const removed = Object.entries(before)
    .filter(([subject, status]) => after[subject] === undefined && (status === 'alive' || status === 'suspect'))
    .map(([subject]) => [subject, 'dead'] as const);
  return [...changed, ...removed].map(([subject, status]) => ({ subject, status }));
}

/** Returns the part of a view that members must agree on: the sorted names of alive and of suspect members. */
export function comparableView(view: MemberView): { readonly [key: string]: Data } {
  const sorted = Object.keys(view).sort();
  const named = (status: MemberStatus): string[] => sorted.filter((name) => view[name] === status);
  return { alive: named('alive'), suspect: named('suspect') };
}

/**
 * Returns an error message if a view has an unknown name and lacks `members[0]`, which is usually its `owner`. Anything
 * else is acceptable: other members may appear later, and a view may list nodes outside the plan.
 */
export function nameProblem(view: MemberView, members: readonly string[], owner = members[0]): string | undefined {
  const unknownName = Object.keys(view).find((name) => !members.includes(name));
  const missingName = members.find((name) => view[name] === undefined);
  if (unknownName === undefined || missingName === undefined || missingName !== members[0]) return undefined;
  const sorted = [...new Set(members)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  return `the view of ${owner} contains ${unknownName}, which is not a member: the adapter's view() must use the names passed to connect() (${names(sorted)})`;
}
