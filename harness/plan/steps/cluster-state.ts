/** What is known of the cluster between two steps, before the run. Plain data, so that equal states can be merged. */

import type { Selector } from '../../../domain/model/plans/steps.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { victimCountOf } from '../../../nemesis/targets.ts';

/** The members that a target stands for. */
export interface Group {
  /** Names, or `#` and the position of the step that chooses them during the run. */
  readonly ids: readonly string[];
  /** There are at least so many. */
  readonly count: number;
  /** The IDs of members that are not among them. */
  readonly without?: readonly string[] | undefined;
}

/** A fault that waits for its heal. */
export interface OpenFault extends Group {
  readonly step: string;
  readonly text: string;
  readonly as: string | undefined;
  /** What it does to the processes of its victims. */
  readonly holds: 'down' | 'paused' | undefined;
  /** It can be planned as one fault for each victim. */
  readonly isDivisible: boolean;
  /** A later step may have ended it for some victims. */
  readonly isUncertain?: boolean | undefined;
}

/** A fault that a wait can be about. */
export interface RecentFault {
  readonly step: string;
  readonly text: string;
  /** Its victims stay away even after it has ended. */
  readonly isLasting: boolean;
}

export interface ClusterState {
  /** All members so far, including the removed ones. */
  readonly members: readonly string[];
  /** The faults that added or removed members, if these need a region. */
  readonly deployments: readonly PlannedFault[];
  /** IDs. */
  readonly removed: readonly string[];
  /** At most so many members are left. */
  readonly size: number;
  /** By `as`. */
  readonly labels: Readonly<Record<string, Group>>;
  readonly open: readonly OpenFault[];
  /** The last fault that had victims. After `together`, that of each branch. */
  readonly recent: readonly RecentFault[];
  readonly hasHadFault: boolean;
  /** No fault has been injected since this branch of `together` began. */
  readonly isBranchIdle: boolean;
  readonly versions: Versions;
  /** By position of an `inTurn`: its next branch. */
  readonly turns: Readonly<Record<string, number>>;
}

export interface Versions {
  /** How many members run the new version. */
  readonly upgraded: number;
  /** The IDs of some of them. */
  readonly ids: readonly string[];
  /** The last upgrade left no old member. */
  readonly hasFinished: boolean;
}

export const initialState = (members: readonly string[]): ClusterState => ({
  members,
  deployments: [],
  removed: [],
  size: members.length,
  labels: {},
  open: [],
  recent: [],
  hasHadFault: false,
  isBranchIdle: false,
  versions: { upgraded: 0, ids: [], hasFinished: false },
  turns: {},
});

/** Members that an earlier repetition of a step chose, and that no label names any more. */
const EARLIER = '#';

export const drawnBy = (step: string, count = 1): Group => ({ ids: [`#${step}`], count });
export const named = (ids: readonly string[]): Group => ({ ids, count: ids.length });
export const isDrawn = (id: string): boolean => id.startsWith('#');

/** The members that no step has removed by name. */
export const presentIn = ({ members, removed }: ClusterState): string[] =>
  members.filter((name) => !removed.includes(name));

export const isEveryone = (selector: Selector): boolean => Object.values(selector).every((part) => part === undefined);

/** Returns what the selector of the step at this position stands for. */
export function groupOf(state: ClusterState, selector: Selector, step: string): Group {
  const { names, victimsOf, role, howMany, except } = selector;
  const spared = except && groupOf(state, except, `${step} except`);
  const without = spared?.ids;
  if (role !== undefined) return { ...drawnBy(step), without };
  if (howMany !== undefined) return { ...drawnBy(step, victimCountOf(howMany, state.size)), without };
  const parts = [named(names ?? []), ...(victimsOf ?? []).flatMap((label) => state.labels[label] ?? [])];
  const ids = (names ?? victimsOf) ? [...new Set(parts.flatMap((part) => part.ids))] : presentIn(state);
  if (spared !== undefined && [...ids, ...spared.ids].some(isDrawn)) return { ...drawnBy(step), without };
  const left = ids.filter((id) => !without?.includes(id));
  if (!left.some(isDrawn)) return { ids: left, count: Math.min(left.length, state.size) };
  const [only, second] = parts.filter((part) => part.ids.length > 0);
  return only !== undefined && second === undefined
    ? only
    : { ids, count: Math.max(...parts.map(({ count }) => count)) };
}

export const hasId = ({ ids }: Pick<Group, 'ids'>, id: string): boolean => id !== EARLIER && ids.includes(id);

export function mayOverlap(a: Group, b: Group): boolean {
  const isSpared = (own: Group, { without: ids = [] }: Group): boolean => own.ids.every((id) => hasId({ ids }, id));
  if (isSpared(a, b) || isSpared(b, a)) return false;
  return [...a.ids, ...b.ids].some(isDrawn) || a.ids.some((id) => b.ids.includes(id));
}

/** Returns a fault that certainly keeps one of these members from running. */
export const holderOf = ({ open }: ClusterState, group: Group): OpenFault | undefined =>
  open.find((fault) => fault.holds && !fault.isUncertain && fault.ids.some((id) => hasId(group, id)));

/** A step that runs again chooses anew, so its ID no longer stands for the members that it chose before. */
export function beforeDraw(state: ClusterState, step: string): ClusterState {
  const [own] = drawnBy(step).ids;
  const renamed = (ids: readonly string[]): string[] => [...new Set(ids.map((id) => (id === own ? EARLIER : id)))];
  const aged = <T extends Group>(group: T): T => ({
    ...group,
    ids: renamed(group.ids),
    without: group.without && renamed(group.without),
  });
  return {
    ...state,
    removed: renamed(state.removed),
    open: distinct(state.open.map(aged)),
    labels: Object.fromEntries(Object.entries(state.labels).map(([label, group]) => [label, aged(group)])),
    versions: { ...state.versions, ids: renamed(state.versions.ids) },
  };
}

export const distinct = <T>(items: readonly T[]): readonly T[] =>
  items.length < 2 ? items : [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
