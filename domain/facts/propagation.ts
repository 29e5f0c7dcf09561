/**
 * How the writes or the broadcasts of one protocol reached their receivers (receivers.ts). An *item* is the number of a
 * version or of a broadcast in its log. A member has an item from its first arrival on, even if the member loses its
 * state later. Times are in ns.
 */
import { IntColumn, NumberColumn } from './columns.ts';
import { MemberBits } from './member-bits.ts';
import type { Operations } from './operations.ts';
import type { Receivers } from './receivers.ts';

/**
 * The outcome of one acknowledged write or accepted broadcast. Receivers that were down (`Receivers.wasDown`) count only
 * in `down`, and in when it reached all, because a cluster has not converged until they have caught up.
 */
export interface Propagated {
  readonly op: number;
  readonly acknowledgedAt: number;
  /** When the last receiver got it or, for a write, a newer version. Undefined if a receiver never did. */
  readonly reachedAllAt: number | undefined;
  /** The lower bound of `reachedAllAt`, if it is known only from polls. */
  readonly reachedAllAfter?: number;
  /** How many receivers were down, if any, and how many of them never got it. Read-backs do not count them. */
  readonly down?: { readonly receivers: number; readonly missed: number };
  /** How many receivers got it, and the longest time that one of them waited (`Receivers.waited`). */
  readonly reached: number;
  readonly slowest: number;
  /** The lower bound of `slowest`, if it is known only from polls. */
  readonly slowestAtLeast?: number;
  /** For each receiver that never got it: how long it was watched, in ascending order. */
  readonly missed: readonly number[];
  /** For each of the options' `shares`: the time until that share of the receivers had it; NaN if never. */
  readonly untilShares: readonly number[];
}

/** When the first receiver got an acknowledged item: after `after`, and by `at`. Both are Infinity if none did. */
export interface FirstArrival {
  readonly op: number;
  readonly after: number;
  readonly at: number;
}

export interface PropagationOptions {
  /** Whether the member that took the client's request is a receiver too. */
  readonly includesOrigin: boolean;
  readonly shares?: readonly number[];
  /** Called once for each item and receiver that gets it, unless that was down. */
  readonly onArrival?: (op: number, waited: number, waitedAtLeast: number) => void;
}

export class Propagation {
  readonly #receivers: Receivers;
  readonly #operations: Operations;
  readonly #options: PropagationOptions;
  #items = 0;
  readonly #has: MemberBits;
  readonly #op = new IntColumn();
  readonly #acknowledgedAt = new NumberColumn();
  /** How many receivers an item has if none is excused, and how many of them have it. */
  readonly #expected = new IntColumn();
  readonly #reached = new IntColumn();
  /** How many more have it, but were down. */
  readonly #caughtUp = new IntColumn();
  /** The waits so far of the receivers that stayed up, and their mean before the arrivals of the time `at`. */
  readonly #waits = { count: 0, sum: 0, at: 0, earlierMean: 0 };
  readonly #firstAt = new NumberColumn();
  readonly #firstAfter = new NumberColumn();
  readonly #lastAt = new NumberColumn();
  readonly #lastAfter = new NumberColumn();
  readonly #slowest = new NumberColumn();
  readonly #slowestAtLeast = new NumberColumn();
  /** Kept only while a receiver lacks the item: until then it is open how many members a share is. */
  readonly #arrivals = new Map<number, ArrivalTimes>();
  readonly #untilShares: readonly NumberColumn[];
  /** Arrivals of items whose operation is not known yet: lines of different members may be slightly out of order. */
  readonly #early = new Map<number, (readonly [member: number, time: number, earliest: number])[]>();

  constructor(receivers: Receivers, operations: Operations, options: PropagationOptions) {
    this.#receivers = receivers;
    this.#operations = operations;
    this.#options = options;
    this.#has = new MemberBits(receivers.size);
    this.#untilShares = (options.shares ?? []).map(() => new NumberColumn());
  }

  /**
   * Links an item to its operation. Items of faulty origins do not count: a Byzantine member may accept one and never
   * send it.
   */
  begin(item: number, op: number): void {
    if (this.#op.get(item) >= 0) return;
    const [origin, plannedAt] = [this.#operations.member.get(op), this.#operations.plannedAt.get(op)];
    const isOriginLeftOut = !this.#options.includesOrigin && this.#receivers.includes(origin, plannedAt);
    this.#items = Math.max(this.#items, item + 1);
    this.#op.set(item, op);
    if (this.#receivers.isCorrect(origin)) {
      this.#expected.set(item, this.#receivers.countAt(plannedAt) - (isOriginLeftOut ? 1 : 0));
      this.#reached.set(item, 0);
      this.#caughtUp.set(item, 0);
    }
    for (const arrival of this.#early.get(item) ?? []) this.#count(item, op, ...arrival);
    this.#early.delete(item);
  }

  acknowledge(item: number, time: number): void {
    if (this.#expected.get(item) >= 0 && Number.isNaN(this.#acknowledgedAt.get(item)))
      this.#acknowledgedAt.set(item, time);
  }

  /** Records that the member got the item between `earliest` and `time`. Returns false if it had it before. */
  arrive(item: number, member: number, time: number, earliest = time): boolean {
    if (!this.#has.set(item, member)) return false;
    const op = this.#op.get(item);
    if (op < 0) this.#early.getOrInsertComputed(item, () => []).push([member, time, earliest] as const);
    else this.#count(item, op, member, time, earliest);
    return true;
  }

  has(item: number, member: number): boolean {
    return this.#has.has(item, member);
  }

  isCorrect(member: number): boolean {
    return this.#receivers.isCorrect(member);
  }

  #isReceiver(op: number, member: number): boolean {
    const isLeftOut = !this.#options.includesOrigin && member === this.#operations.member.get(op);
    return !isLeftOut && this.#receivers.includes(member, this.#operations.plannedAt.get(op));
  }

  #count(item: number, op: number, member: number, time: number, earliest: number): void {
    if (this.#expected.get(item) < 0 || !this.#isReceiver(op, member)) return;
    if (!(this.#firstAt.get(item) <= time)) this.#firstAt.set(item, time);
    if (!(this.#firstAfter.get(item) <= earliest)) this.#firstAfter.set(item, earliest);
    if (!(this.#lastAt.get(item) >= time)) this.#lastAt.set(item, time);
    if (!(this.#lastAfter.get(item) >= earliest)) this.#lastAfter.set(item, earliest);
    if (time > this.#waits.at) this.#waits.earlierMean = this.#meanWait;
    this.#waits.at = time;
    if (this.#receivers.wasDown(member, this.#operations.invokedAt.get(op), time, this.#waits.earlierMean))
      this.#caughtUp.set(item, this.#caughtUp.get(item) + 1);
    else this.#addWait(item, op, member, time, earliest);
    if (!this.#isComplete(item)) return;
    for (const [index, until] of this.#sharesOf(item, this.#reached.get(item)).entries())
      this.#untilShares[index]?.set(item, until);
    this.#arrivals.delete(item);
  }

  #addWait(item: number, op: number, member: number, time: number, earliest: number): void {
    const sentAt = this.#operations.invokedAt.get(op);
    const waited = this.#receivers.waited(member, sentAt, time);
    const atLeast = earliest === time ? waited : this.#receivers.waited(member, sentAt, earliest);
    this.#reached.set(item, this.#reached.get(item) + 1);
    if (!(this.#slowest.get(item) >= waited)) this.#slowest.set(item, waited);
    if (!(this.#slowestAtLeast.get(item) >= atLeast)) this.#slowestAtLeast.set(item, atLeast);
    this.#options.onArrival?.(op, waited, atLeast);
    if (this.#untilShares.length > 0) this.#arrivals.getOrInsertComputed(item, () => new ArrivalTimes()).add(waited);
    if (this.#receivers.startedBetween(member, sentAt, time)) return;
    this.#waits.count++;
    this.#waits.sum += waited;
  }

  get #meanWait(): number {
    return this.#waits.sum / Math.max(1, this.#waits.count);
  }

  #isComplete(item: number): boolean {
    return this.#reached.get(item) + this.#caughtUp.get(item) === this.#expected.get(item);
  }

  #sharesOf(item: number, receivers: number): number[] {
    const arrivals = this.#arrivals.get(item);
    if (arrivals === undefined) return this.#untilShares.map((column) => column.get(item));
    const slowest = this.#slowest.get(item);
    return (this.#options.shares ?? []).map((share) => Math.min(slowest, arrivals.at(rankOf(share, receivers))));
  }

  #lacking(item: number, members: readonly number[]): number[] {
    if (this.#isComplete(item)) return [];
    return members.filter((member) => !this.#has.has(item, member) && this.#isReceiver(this.#op.get(item), member));
  }

  /** Whether a running receiver lacks an acknowledged item. One that was down may still catch up. */
  get isAnyMissing(): boolean {
    const remaining = this.#receivers.remaining();
    for (let item = this.#items - 1; item >= 0; item--) {
      if (!Number.isNaN(this.#acknowledgedAt.get(item)) && this.#lacking(item, remaining).length > 0) return true;
    }
    return false;
  }

  /** Leaves out the items that have no receiver. */
  *firstArrivals(): Generator<FirstArrival> {
    for (let item = 0; item < this.#items; item++) {
      if (Number.isNaN(this.#acknowledgedAt.get(item)) || this.#expected.get(item) === 0) continue;
      const [op, after, at] = [this.#op.get(item), this.#firstAfter.get(item), this.#firstAt.get(item)];
      yield Number.isNaN(at) ? { op, after: Infinity, at: Infinity } : { op, after, at };
    }
  }

  /** Yields the outcome of each acknowledged item, if the history ends here. */
  *outcomes(): Generator<Propagated> {
    const remaining = this.#receivers.remaining();
    for (let item = 0; item < this.#items; item++) {
      const acknowledgedAt = this.#acknowledgedAt.get(item);
      if (Number.isNaN(acknowledgedAt)) continue;
      const [op, reached] = [this.#op.get(item), this.#reached.get(item)];
      const lacking = this.#lacking(item, remaining);
      const missed = this.#receivers.missedBy(lacking, this.#operations.invokedAt.get(op), this.#meanWait);
      const [caughtUp, behind] = [this.#caughtUp.get(item), lacking.length - missed.length];
      const lastAt = reached + caughtUp === 0 ? acknowledgedAt : this.#lastAt.get(item);
      const slowestAtLeast = this.#slowestAtLeast.get(item);
      yield {
        op,
        acknowledgedAt,
        reachedAllAt: lacking.length === 0 ? lastAt : undefined,
        ...(this.#lastAfter.get(item) < lastAt && { reachedAllAfter: this.#lastAfter.get(item) }),
        ...(caughtUp + behind > 0 && { down: { receivers: caughtUp + behind, missed: behind } }),
        reached,
        slowest: reached === 0 ? 0 : this.#slowest.get(item),
        ...(slowestAtLeast < this.#slowest.get(item) && { slowestAtLeast }),
        missed,
        untilShares: this.#sharesOf(item, reached + missed.length),
      };
    }
  }
}

/** Returns how many of the receivers make up at least this share. */
export function rankOf(share: number, receivers: number): number {
  return Math.ceil(share * receivers);
}

/** Above this many times, only their number in each bucket is kept. */
const MAX_EXACT_ARRIVALS = 256;
/** Buckets are 1% wide. */
const LOG_BUCKET_WIDTH = Math.log(1.01);

/** The times that one write took to reach each member. Its size is bounded, however many members there are. */
class ArrivalTimes {
  readonly #exact: number[] = [];
  #buckets: Map<number, number> | undefined;

  add(ns: number): void {
    if (this.#buckets === undefined && this.#exact.push(ns) <= MAX_EXACT_ARRIVALS) return;
    const times = this.#buckets === undefined ? this.#exact.splice(0) : [ns];
    this.#buckets ??= new Map();
    for (const time of times) {
      const bucket = Math.round(Math.log1p(time) / LOG_BUCKET_WIDTH);
      this.#buckets.set(bucket, (this.#buckets.get(bucket) ?? 0) + 1);
    }
  }

  /** Returns the time of this rank, counted from 1, or NaN if there are fewer. */
  at(rank: number): number {
    if (this.#buckets === undefined) return this.#exact.sort((a, b) => a - b)[rank - 1] ?? Number.NaN;
    let seen = 0;
    for (const [bucket, count] of [...this.#buckets].sort(([a], [b]) => a - b)) {
      seen += count;
      if (seen >= rank) return Math.expm1(bucket * LOG_BUCKET_WIDTH);
    }
    return Number.NaN;
  }
}
