/**
 * Akka's gossip state (Gossip.scala, Reachability.scala, MembershipState.scala) as immutable data, and pure functions
 * that derive convergence, the leader and the unreachable members from it.
 */
import {
  compareClocks,
  EMPTY_CLOCK,
  incrementClock,
  mergeClocks,
  pruneClock,
  type VectorClock,
} from '../primitives/vector-clock.ts';
import type { LifecycleStatus } from '../protocol.ts';

export const JOINING = 0;
export const WEAKLY_UP = 1;
export const UP = 2;
export const LEAVING = 3;
export const EXITING = 4;
export const DOWN = 5;
export const REMOVED = 6;
/** The higher code wins when two states are merged (Member.highestPriorityOf). REMOVED is never gossiped. */
export type LifecycleCode = 0 | 1 | 2 | 3 | 4 | 5 | 6;

export const STATUS_NAMES: readonly LifecycleStatus[] = [
  'joining',
  'weakly-up',
  'up',
  'leaving',
  'exiting',
  'down',
  'removed',
];

/** Allowed transitions (Member.allowedTransitions). */
export const TRANSITIONS: readonly (readonly LifecycleCode[])[] = [
  [WEAKLY_UP, UP, LEAVING, DOWN, REMOVED],
  [UP, LEAVING, DOWN, REMOVED],
  [LEAVING, DOWN, REMOVED],
  [EXITING, DOWN, REMOVED],
  [REMOVED, DOWN],
  [REMOVED],
  [],
];

/** `id` is Akka's unique address: `name/life.uid`. */
export type MemberEntry = readonly [id: string, status: LifecycleCode];

/** The members that `observer` marks unreachable. The row with the highest version wins. */
export type ReachabilityRow = readonly [observer: string, version: number, subjects: readonly string[]];

/**
 * Field indexes of a `MemberEntry` (`ID`, `STATUS`) and of a `ReachabilityRow` (`ID` of the observer, `VERSION`,
 * `SUBJECTS`).
 */
const ID = 0;
const STATUS = 1;
const VERSION = 1;
const SUBJECTS = 2;

export interface Gossip {
  /** Members, sorted by id. */
  readonly m: readonly MemberEntry[];
  /** The seen set: members that have seen this exact state, sorted. */
  readonly s: readonly string[];
  /** Reachability, sorted by observer. An observer without a row has never marked a member unreachable. */
  readonly r: readonly ReachabilityRow[];
  readonly c: VectorClock;
  /** Tombstones of removed members, sorted. They keep stale gossip from resurrecting a member. */
  readonly t: readonly string[];
}

export function nameOf(id: string): string {
  return id.slice(0, id.lastIndexOf('/'));
}

export interface UniqueAddress {
  readonly name: string;
  readonly life: number;
  readonly uid: number;
}

export function parseId(id: string): UniqueAddress {
  const slash = id.lastIndexOf('/');
  const dot = id.indexOf('.', slash);
  return { name: id.slice(0, slash), life: Number(id.slice(slash + 1, dot)), uid: Number(id.slice(dot + 1)) };
}

export function idOf({ name, life, uid }: UniqueAddress): string {
  return `${name}/${life}.${uid}`;
}

/** Returns the state of a new cluster whose only member is `self`, as joining. */
export function initialGossip(self: string): Gossip {
  return withChangeBy({ m: [[self, JOINING]], s: [], r: [], c: EMPTY_CLOCK, t: [] }, self);
}

/** Records a change by `self`: ticks its entry in the vector clock (`c`) and resets the seen set (`s`). */
export function withChangeBy(gossip: Gossip, self: string): Gossip {
  return { ...gossip, c: incrementClock(gossip.c, self), s: [self] };
}

export function statusOf(gossip: Gossip, id: string): LifecycleCode | undefined {
  return gossip.m.find(([member]) => member === id)?.[STATUS];
}

export function idsOf(gossip: Gossip): string[] {
  return gossip.m.map(([id]) => id);
}

export function idsExcept(gossip: Gossip, self: string): string[] {
  return idsOf(gossip).filter((id) => id !== self);
}

export function withStatus(gossip: Gossip, id: string, status: LifecycleCode): Gossip {
  const others = gossip.m.filter(([member]) => member !== id);
  return { ...gossip, m: [...others, [id, status] as const].sort(byId) };
}

export function byId(a: MemberEntry | ReachabilityRow, b: MemberEntry | ReachabilityRow): number {
  return a[ID] < b[ID] ? -1 : a[ID] > b[ID] ? 1 : 0;
}

export function withSeen(gossip: Gossip, id: string): Gossip {
  return gossip.s.includes(id) ? gossip : { ...gossip, s: [...gossip.s, id].sort() };
}

/** Merges the seen sets of two copies of the same state. */
export function mergeSeen(a: Gossip, b: Gossip): Gossip {
  return { ...a, s: [...new Set([...a.s, ...b.s])].sort() };
}

/** Replaces the reachability row of `observer`, so that it marks exactly `subjects` unreachable. */
export function withRow(gossip: Gossip, observer: string, subjects: readonly string[], increment = 1): Gossip {
  const before = gossip.r.find(([name]) => name === observer);
  const row: ReachabilityRow = [observer, (before?.[VERSION] ?? 0) + increment, [...subjects].sort()];
  return { ...gossip, r: [...gossip.r.filter(([name]) => name !== observer), row].sort(byId) };
}

/** Tombstones members, and prunes their clock entries and reachability records (Gossip.remove, prune). */
export function withoutMembers(gossip: Gossip, removed: readonly string[]): Gossip {
  if (removed.length === 0) return gossip;
  const removedSet = new Set(removed);
  const remains = (id: string): boolean => !removedSet.has(id);
  const rows = gossip.r
    .filter(([observer]) => remains(observer))
    .map(([observer, version, subjects]): ReachabilityRow => [observer, version, subjects.filter(remains)]);
  return {
    m: gossip.m.filter(([id]) => remains(id)),
    s: gossip.s.filter(remains),
    r: rows,
    c: removed.reduce(pruneClock, gossip.c),
    t: [...new Set([...gossip.t, ...removed])].sort(),
  };
}

/** Whether `ids` contains a later incarnation of the member that `id` names. */
export function hasLaterIncarnation(ids: Iterable<string>, id: string): boolean {
  const { name, life, uid } = parseId(id);
  for (const other of ids) {
    if (other === id || nameOf(other) !== name) continue;
    const candidate = parseId(other);
    if (candidate.life > life || (candidate.life === life && candidate.uid > uid)) return true;
  }
  return false;
}

/**
 * Marks superseded incarnations as down (not in Akka). Two merged states may each contain a different incarnation of a
 * member.
 */
function downSuperseded(members: readonly MemberEntry[], removed: readonly string[]): readonly MemberEntry[] {
  const names = new Set(members.map(([id]) => nameOf(id)));
  const hasDuplicateName = names.size < members.length;
  if (!hasDuplicateName && !removed.some((id) => names.has(nameOf(id)))) return members;
  const allIds = [...members.map(([id]) => id), ...removed];
  return members.map((entry): MemberEntry => (hasLaterIncarnation(allIds, entry[ID]) ? [entry[ID], DOWN] : entry));
}

/**
 * Merges two concurrent states: the higher status of each member, the newer reachability row of each observer, and the
 * tombstones of both. The seen set starts empty.
 */
export function mergeGossip(a: Gossip, b: Gossip): Gossip {
  const removed = [...new Set([...a.t, ...b.t])].sort();
  const left = withoutMembers(a, removed);
  const right = withoutMembers(b, removed);
  const members = new Map(left.m);
  for (const [id, status] of right.m) members.set(id, Math.max(status, members.get(id) ?? 0) as LifecycleCode);
  const rows = new Map(left.r.map((row) => [row[ID], row]));
  for (const row of right.r) if (row[VERSION] > (rows.get(row[ID])?.[VERSION] ?? 0)) rows.set(row[ID], row);
  return {
    m: downSuperseded([...members].sort(byId), removed),
    s: [],
    r: [...rows.values()].filter(([observer]) => members.has(observer)).sort(byId),
    c: mergeClocks(left.c, right.c),
    t: removed,
  };
}

/**
 * Compares the vector clocks (`c`) of two states, ignoring the entries of members that either state has tombstoned
 * (`t`).
 */
export function compareGossip(a: Gossip, b: Gossip): ReturnType<typeof compareClocks> {
  const removed = new Set([...a.t, ...b.t]);
  const pruned = (clock: VectorClock): VectorClock =>
    removed.size === 0 ? clock : clock.filter(([node]) => !removed.has(node));
  const relation = compareClocks(pruned(a.c), pruned(b.c));
  if (relation !== 'same' || a.t.length === b.t.length) return relation;
  // Removing a member may have pruned the clock entry that recorded an earlier removal, so compare the tombstones too.
  return a.t.every((id) => b.t.includes(id)) ? 'before' : b.t.every((id) => a.t.includes(id)) ? 'after' : 'concurrent';
}

/**
 * Whether one state has pruned a clock entry that the other still has. The clocks then cannot show whether the removed
 * member's changes have arrived. Akka (Gossip.merge, Gossip.remove) loses such changes, downings and joins alike: the
 * merged state has the same clock as the state that lacks them, and the next gossip with that clock replaces it.
 */
export function hasPrunedClockEntry(a: Gossip, b: Gossip): boolean {
  const prunes = (removed: readonly string[], clock: VectorClock) => clock.some(([node]) => removed.includes(node));
  return prunes(a.t, b.c) || prunes(b.t, a.c);
}

/** Returns the members that some observer marks unreachable, ignoring observers that are down. */
export function unreachableIn(gossip: Gossip): ReadonlySet<string> {
  const found = new Set<string>();
  for (const [observer, , subjects] of gossip.r) {
    if (subjects.length === 0 || statusOf(gossip, observer) === DOWN) continue;
    for (const subject of subjects) found.add(subject);
  }
  return found;
}

export function rowOf(gossip: Gossip, observer: string): readonly string[] {
  return gossip.r.find(([name]) => name === observer)?.[SUBJECTS] ?? [];
}

/** Returns whether every up or leaving member has seen the state, and only down or exiting ones are unreachable. */
export function isConverged(gossip: Gossip, self: string, unreachable: ReadonlySet<string>): boolean {
  const seen = new Set(gossip.s);
  return gossip.m.every(([id, status]) => {
    if ((status === UP || status === LEAVING) && !seen.has(id)) return false;
    return !unreachable.has(id) || id === self || status === DOWN || status === EXITING;
  });
}

/**
 * Returns the leader: the lowest address among reachable members that are up or leaving, else weakly up, else joining.
 */
export function leaderOf(gossip: Gossip, self: string, unreachable: ReadonlySet<string>): string | undefined {
  const eligible = gossip.m.filter(([id]) => id === self || !unreachable.has(id));
  for (const statuses of [[UP, LEAVING], [WEAKLY_UP], [JOINING]]) {
    const found = eligible.find(([, status]) => statuses.includes(status));
    if (found !== undefined) return found[ID];
  }
  return undefined;
}
