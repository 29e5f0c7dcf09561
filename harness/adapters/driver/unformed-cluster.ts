/** Describes a cluster that has not formed: who lacks whom, and whose view cannot be read. */

import type { Listing } from '../../../domain/model/plans/groups.ts';
import type { MemberView } from '../../../domain/model/system.ts';
import { names, plural } from '../../../util/format.ts';
import type { MemberReport } from '../../clusters/common/control.ts';
import { nameProblem } from './member-views.ts';

export type FailedReport = Extract<MemberReport, { type: 'failed' }>;

export interface StartingView {
  readonly member: string;
  readonly view: MemberView | undefined;
  /** Why the last attempt to read the view failed. */
  readonly problem: string;
  readonly refusedPort: number | undefined;
}

interface Formation {
  /** The member whose start fails comes first, then the least advanced ones. */
  readonly views: readonly StartingView[];
  readonly lists: Listing;
  readonly afterMs: number;
  readonly isCustomAdapter: boolean;
  readonly unlistedBecause: string | undefined;
}

const MAX_CLAUSES = 3;

const inOrder = (members: readonly string[]): string[] =>
  members.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));

/** Returns those of the members that a view must list as alive, and does not. */
export const lackedBy = ({ member, view }: StartingView, all: readonly StartingView[], lists: Listing): string[] =>
  all.flatMap(({ member: other }) => (view?.[other] !== 'alive' && lists(member, other) ? other : []));

export function describeUnformed({ views, lists, afterMs, isCustomAdapter, unlistedBecause }: Formation): FailedReport {
  const everyone = views.map(({ member }) => member);
  for (const { member, view } of isCustomAdapter ? views : []) {
    const unlisted = everyone.filter((name) => view?.[name] === undefined && lists(member, name));
    const misnamed = view && unlisted.length > 0 && nameProblem(view, [...unlisted, ...everyone], member);
    if (misnamed) return { type: 'failed', reason: misnamed };
  }
  const failing = views.filter((one) => one.view === undefined || lackedBy(one, views, lists).length > 0);
  const clauses = [...Map.groupBy(failing, (one) => gapOf(one, views, lists))].map(([gap, alike]) => {
    const members = names(inOrder(alike.map(({ member }) => member)));
    if (alike[0]?.view === undefined) return `cannot read the view of ${members} (${gap})`;
    return `${members} ${alike.length === 1 ? 'does' : 'do'} not list ${gap} as alive`;
  });
  const more = clauses.length - MAX_CLAUSES;
  const isSelfUnlisted = views.some(({ member, view }) => view && lists(member, member) && !(member in view));
  const parts = [
    ...clauses.slice(0, MAX_CLAUSES),
    ...(more > 0 ? [`${plural(more, 'other view')} incomplete too`] : []),
    ...(isSelfUnlisted && unlistedBecause !== undefined ? [unlistedBecause] : []),
  ];
  const [own] = views;
  const unformed = {
    members: failing.slice(0, MAX_CLAUSES).map(({ member }) => member),
    isAlone: views.length === 1,
    hasCompleteView: failing.length < views.length,
  };
  const unreadView = own !== undefined && own.view === undefined ? { refusedPort: own.refusedPort } : undefined;
  return { type: 'failed', reason: `after ${afterMs / 1000} s ${parts.join('; ')}`, unformed, unreadView };
}

function gapOf(one: StartingView, all: readonly StartingView[], lists: Listing): string {
  if (one.view === undefined) return one.problem;
  const lacked = lackedBy(one, all, lists);
  const isAlone = lacked.length > 1 && lacked.length === all.length - 1 && !lacked.includes(one.member);
  return isAlone ? 'any other member' : names(inOrder(lacked));
}
