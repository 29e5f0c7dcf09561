/**
 * The state and logic shared by all SWIM-family protocols: membership table, probe order, piggyback queue, incarnation
 * and refutation, and persistence. Each protocol decides which updates to accept and how to react to them.
 */
import { type PeerPool, PeerSet } from '../member/peers.ts';
import type { Context, Data } from '../protocol.ts';
import {
  type AliveUpdateFactory,
  aliveUpdateFactory,
  type LifeIdFormatter,
  lifeIdFormatter,
  MemberTable,
  rosterIndexes,
  type Table,
} from './member-table.ts';
import { ALIVE, DEAD, isUp, LEFT, STATUS_NAMES, SUSPECT, type Update } from './membership-order.ts';
import { type MembershipView, refreshSeeds, type SeedSource } from './membership-protocol.ts';
import { MAX_NUMBER, mergeRecords } from './membership-updates.ts';
import { PiggybackQueue } from './piggyback-queue.ts';
import { initialMembershipOf, PreformedPeers, PreformedRoundRobin } from './preformed-cluster.ts';
import { PreformedTable } from './preformed-table.ts';
import { Rotation, type RoundRobin } from './rotation.ts';
import { BY, INCARNATION, LIFE, NAME, STATUS } from './update-fields.ts';

export interface MembershipState {
  readonly self: string;
  readonly life: number;
  /** The roster index of each member in the plan. */
  readonly roster: ReadonlyMap<string, number>;
  /** This member's incarnation, which only it may raise. */
  incarnation: number;
  left: boolean;
  /** The latest update about every other member ever heard of. Bounded by the roster, so entries are never deleted. */
  readonly table: Table<Update>;
  /** Members that are alive or suspect. */
  readonly up: PeerPool;
  readonly probeOrder: RoundRobin;
  readonly deadOrder: Rotation;
  readonly queue: PiggybackQueue<Update>;
  /** Formats `name/life`, as used in views. */
  readonly formatLifeId: LifeIdFormatter;
  readonly alive: AliveUpdateFactory;
  seeds: readonly string[];
  joined: boolean;
  /** Members whose entries changed in this step and are persisted at its end. */
  readonly changed: Set<string>;
  /** Whether an entry or this member's incarnation has changed since the last persist. */
  isUnsaved: boolean;
  /** Cached full state for a sync; undefined after a change. */
  fullState: readonly Update[] | undefined;
  /** The last view, and whether this member had left then; undefined after a change of another's status or life. */
  cachedView: { readonly left: boolean; readonly view: MembershipView } | undefined;
  /** Count of messages and updates ignored for an unknown name or a previous life. */
  ignored: number;
}

type UpdateSizer = (update: Update) => number;

type Reporter = Pick<Context<never>, 'emit' | 'announce'>;

type MembershipContext = Pick<Context<never>, 'self' | 'life' | 'roster' | 'random' | 'hasFormed'>;

export function createMembershipState(ctx: MembershipContext): MembershipState {
  const roster = rosterIndexes(ctx.roster);
  const alive = aliveUpdateFactory(roster);
  const initial = ctx.hasFormed === true ? initialMembershipOf(roster, alive) : undefined;
  return {
    self: ctx.self,
    life: ctx.life,
    roster,
    incarnation: 0,
    left: false,
    table: initial === undefined ? new MemberTable(roster) : new PreformedTable(initial, ctx.self),
    up: initialPeersOf(ctx),
    probeOrder: initial === undefined ? new Rotation() : new PreformedRoundRobin(initial, ctx.self),
    deadOrder: new Rotation(),
    queue: new PiggybackQueue(),
    formatLifeId: lifeIdFormatter(roster),
    alive,
    seeds: [],
    joined: initial !== undefined,
    changed: new Set(),
    isUnsaved: false,
    fullState: undefined,
    cachedView: undefined,
    ignored: 0,
  };
}

/** Returns a member's initial peers: everyone if the cluster starts formed, otherwise none. */
export function initialPeersOf({ self, roster, random, hasFormed }: MembershipContext): PeerPool {
  if (hasFormed !== true) return new PeerSet(self, random);
  const numbers = rosterIndexes(roster);
  return new PreformedPeers(initialMembershipOf(numbers, aliveUpdateFactory(numbers)), self, random);
}

/** Returns the number of members known to be up, self included. */
export function upCount(state: MembershipState): number {
  return state.up.count + 1;
}

export function selfUpdate(state: MembershipState): Update {
  const { self, life, incarnation, left } = state;
  return left ? [self, life, incarnation, LEFT] : state.alive(self, life, incarnation);
}

/**
 * Returns whether to accept a message: its sender must be another member of the roster, in a life not known to be over.
 */
export function acceptsSender(state: MembershipState, from: string, fromLife: number): boolean {
  const stored = state.table.get(from);
  // The table contains only other members of the roster, so an entry implies both.
  const isPeer = stored !== undefined ? stored[LIFE] <= fromLife : from !== state.self && state.roster.has(from);
  if (isPeer) return true;
  state.ignored++;
  return false;
}

/** Stores an update, and moves its member between the up and dead lists as needed. */
export function storeUpdate(state: MembershipState, update: Update, ctx: Pick<Context<never>, 'random'>): void {
  const name = update[NAME];
  const status = update[STATUS];
  const before = state.table.get(name);
  state.table.set(name, update);
  state.fullState = undefined;
  if (before?.[STATUS] !== status || before[LIFE] !== update[LIFE]) state.cachedView = undefined;
  if (isUp(update) && !isUp(before)) {
    state.up.add(name);
    state.probeOrder.add(name, ctx.random);
  } else if (!isUp(update) && isUp(before)) {
    state.up.remove(name);
    state.probeOrder.remove(name);
  }
  if (status === DEAD && before?.[STATUS] !== DEAD) state.deadOrder.add(name, ctx.random);
  else if (status !== DEAD && before?.[STATUS] === DEAD) state.deadOrder.remove(name);
}

/** Marks a member's entry to be persisted at the end of this step. */
export function markChanged(state: MembershipState, name: string): void {
  state.changed.add(name);
  state.isUnsaved = true;
}

/** Records a status change in the history, and notifies the member's other protocols if a peer went up or down. */
export function reportStatusChange(before: Update | undefined, update: Update, ctx: Reporter): void {
  const { [NAME]: name, [LIFE]: life, [INCARNATION]: incarnation, [STATUS]: code, [BY]: by } = update;
  ctx.emit({ kind: 'status', subject: name, subjectLife: life, status: STATUS_NAMES[code], incarnation, by });
  const wasUp = before !== undefined && isUp(before);
  if (wasUp && (!isUp(update) || before[LIFE] !== life)) ctx.announce(name, before[LIFE], false);
  if (isUp(update) && (!wasUp || before[LIFE] !== life)) ctx.announce(name, life, true);
}

/** Refutes a suspect, dead or left update about this member by raising its incarnation. Returns whether it did. */
export function refute(state: MembershipState, update: Update, bytesOf: UpdateSizer, ctx: Reporter): boolean {
  const [, life, incarnation, status] = update;
  if (state.left || status === ALIVE) return false;
  if (life !== state.life || incarnation < state.incarnation || incarnation >= MAX_NUMBER) return false;
  state.incarnation = incarnation + 1;
  state.isUnsaved = true;
  state.fullState = undefined;
  const refutation = selfUpdate(state);
  state.queue.put(state.self, refutation, bytesOf(refutation));
  const against = status === SUSPECT ? 'suspect' : status === DEAD ? 'dead' : 'left';
  ctx.emit({ kind: 'refute', incarnation: state.incarnation, against });
  return true;
}

/** Shared empty list; most messages carry no updates. */
export const NO_UPDATES: readonly Update[] = [];

/** Returns whether there is anything to piggyback on a message. `first` is an update that the message must carry. */
export function hasUpdates(state: MembershipState, first: Update | undefined): boolean {
  return first !== undefined || state.left || state.queue.size > 0;
}

/** Limits on the updates piggybacked on one message, and on how many times each update is transmitted. */
export interface PiggybackLimits {
  readonly entries: number;
  readonly bytes: number;
  readonly times: number;
}

/**
 * Returns the updates to piggyback: `first` (mandatory), this member's leave update if it has left, then queued
 * updates.
 */
export function piggybackUpdates(
  state: MembershipState,
  first: Update | undefined,
  { entries, bytes, times }: PiggybackLimits,
  bytesOf: UpdateSizer,
): Update[] {
  if (first === undefined && !state.left) return state.queue.take(entries, bytes, times);
  const updates = first === undefined ? [] : [first];
  if (state.left) updates.push(selfUpdate(state));
  if (state.queue.size === 0) return updates;
  const room = bytes - updates.reduce((sum, update) => sum + bytesOf(update), 0);
  return [...updates, ...state.queue.take(entries - updates.length, room, times)];
}

/** Returns the full state, including this member, as an immutable list. */
export function fullState(state: MembershipState): readonly Update[] {
  state.fullState ??= state.table.listWith(selfUpdate(state));
  return state.fullState;
}

/**
 * Requests the full state from all seeds until one responds, and then from seeds never heard of, so that groups that
 * started apart merge. Returns whether to retry later.
 */
export function contactSeeds(state: MembershipState, ctx: SeedSource, requestSync: (peer: string) => void): boolean {
  if (state.left) return false;
  if (!state.joined || state.seeds.length === 0) refreshSeeds(state, ctx);
  const wanted = state.seeds.filter((seed) => !state.joined || state.table.get(seed) === undefined);
  const hasNoSeeds = state.seeds.length === 0 && state.roster.size > 1;
  if (wanted.length === 0 && !hasNoSeeds) return false;
  for (const seed of wanted) requestSync(seed);
  if (!state.joined) {
    // Also try a peer known from an earlier boot, in case no seed is up.
    for (const peer of state.up.sample(1)) if (!wanted.includes(peer)) requestSync(peer);
  }
  return true;
}

/** Persists the incarnation and the entries that changed in this step, for a restart with state. */
export function persistChanges(state: MembershipState, ctx: Pick<Context<never>, 'persist'>): void {
  if (state.isUnsaved) ctx.persist(takeChanges(state));
}

function takeChanges(state: MembershipState): Data {
  const updates: Update[] = [];
  for (const name of state.changed) {
    const update = state.table.get(name);
    if (update !== undefined) updates.push(update);
  }
  state.changed.clear();
  state.isUnsaved = false;
  return { i: state.incarnation, u: updates };
}

/**
 * Restores the table from this life's records, calling `store` for each entry, and announces the members that are up.
 * Emits `recall` rather than `status`, so that a life's status reports stay monotonic across its boots.
 */
export function restoreMembership(
  state: MembershipState,
  records: readonly Data[],
  store: (update: Update) => void,
  ctx: Reporter,
): void {
  const isKnown = (name: string) => name !== state.self && state.roster.has(name);
  const { incarnation, latest } = mergeRecords(records, isKnown);
  state.incarnation = Math.max(state.incarnation, incarnation);
  for (const [name, update] of latest) {
    store(update);
    const [, life, incarnation, status] = update;
    ctx.emit({ kind: 'recall', subject: name, subjectLife: life, status: STATUS_NAMES[status], incarnation });
    if (isUp(update)) ctx.announce(name, life, true);
  }
}

/** Returns the view: the same frozen object until something changes. */
export function currentView(state: MembershipState): MembershipView {
  const viewKey = state.table.viewKey?.(selfUpdate(state));
  if (viewKey !== undefined) return sharedView(state, viewKey);
  if (state.cachedView?.left !== state.left) state.cachedView = { left: state.left, view: frozenView(state) };
  return state.cachedView.view;
}

/** Views shared among the members of a formed cluster, by view key. */
const sharedViews = new WeakMap<MembershipState['roster'], Map<string, MembershipView>>();
const MAX_SHARED_VIEWS = 200;

function sharedView(state: MembershipState, viewKey: string): MembershipView {
  const views = sharedViews.getOrInsertComputed(state.roster, () => new Map());
  if (views.size >= MAX_SHARED_VIEWS && !views.has(viewKey)) views.clear();
  return views.getOrInsertComputed(viewKey, () => frozenView(state));
}

function frozenView(state: MembershipState): MembershipView {
  return Object.freeze(viewOf(state.table.byName(state.self, selfUpdate(state)), state.formatLifeId));
}

export function membershipView({ self, life, left, table }: ViewSource): MembershipView {
  return viewOf([...table.values(), [self, life, 0, left ? LEFT : ALIVE]], ([name, life]) => `${name}/${life}`);
}

function viewOf(updates: readonly (Update | undefined)[], formatLifeId: LifeIdFormatter): MembershipView {
  const alive: string[] = [];
  const suspect: string[] = [];
  for (let rank = 0; rank < updates.length; rank++) {
    const update = updates[rank];
    if (update === undefined) continue;
    if (update[STATUS] === ALIVE) alive.push(formatLifeId(update, rank));
    else if (update[STATUS] === SUSPECT) suspect.push(formatLifeId(update, rank));
  }
  return { alive: ensureSorted(alive), suspect: ensureSorted(suspect) };
}

/** Sorts in place. The input is usually sorted already, and checking that is several times faster than sorting. */
function ensureSorted(texts: string[]): string[] {
  for (let at = 1; at < texts.length; at++) {
    if ((texts[at - 1] as string) > (texts[at] as string)) return texts.sort();
  }
  return texts;
}

type ViewSource = Pick<MembershipState, 'self' | 'life' | 'left'> & { readonly table: { values(): Iterable<Update> } };
