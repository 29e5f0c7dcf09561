/** What views should say about a member over time. Times are in ns. */

import type { LinkBlock } from '../../../nemesis/contract/fault.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import type { Crash, UptimeInterval } from '../timeline/uptimes.ts';
import type { ViewEntry } from '../views.ts';
import { downAt } from './durations.ts';
import { GRACE_NS, type Separations } from './separations.ts';

/** A view should list a member as alive if it is `reachable`, and otherwise as dead, as left, or not at all. */
export type MemberState = 'reachable' | 'down' | 'paused' | 'cut-off';

export interface Truth {
  readonly state: MemberState;
  readonly from: number;
  /** Infinity if it lasted until the end of the history. */
  readonly until: number;
  /** The process that ran, or that went down. */
  readonly uptime: UptimeInterval;
  /** An absence may really have ended from this time on, since its end is recorded afterwards. */
  readonly mayEndAt?: number;
  /** Undefined for a member that has left and still runs. */
  readonly crash?: Crash | undefined;
  readonly partition?: Partition;
}

export function isRight({ state, uptime }: Truth, entry: ViewEntry | undefined, reportsLives: boolean): boolean {
  if (state === 'reachable') return entry?.status === 'alive' && (!reportsLives || entry.life >= uptime.life);
  if (entry === undefined || entry.status === 'dead' || entry.status === 'left') return true;
  return state === 'down' && reportsLives && entry.life > uptime.life;
}

/** Returns when a member ran, was paused, was down, and was cut off from some others. These may overlap. */
export function truthsOf(
  uptimes: readonly UptimeInterval[],
  partitions: readonly Partition[],
  crashes: readonly Crash[],
): Truth[] {
  const truths: Truth[] = [];
  const crashByTime = new Map(crashes.map((crash) => [crash.at, crash]));
  for (const [boot, uptime] of uptimes.entries()) {
    const [endsAt, next, crash] = [downAt(uptime), uptimes[boot + 1], crashByTime.get(uptime.until)];
    truths.push({ state: 'reachable', from: uptime.from, until: endsAt, uptime });
    for (const pause of uptime.pauses)
      truths.push({ state: 'paused', ...pause, uptime, mayEndAt: pause.until - GRACE_NS });
    if (endsAt === Infinity) continue;
    // A life that has ended stays down while the next one runs.
    const until = Math.min(crash?.until ?? next?.from ?? Infinity, next ? downAt(next) : Infinity);
    const mayEndAt = Math.min(uptime.relaunchedAt ?? Infinity, until - GRACE_NS);
    truths.push({ state: 'down', from: endsAt, until, uptime, mayEndAt, crash });
  }
  for (const partition of partitions) {
    const { from, until } = partition.window;
    const uptime = uptimes.findLast((one) => one.from <= from);
    if (uptime !== undefined)
      truths.push({ state: 'cut-off', from, until, uptime, mayEndAt: until - GRACE_NS, partition });
  }
  return truths;
}

/** Members whose messages can reach each other, directly or through others. */
export interface Side {
  readonly members: ReadonlySet<string>;
  /** Also those that only hear them. */
  readonly reaches: ReadonlySet<string>;
  /** All others. */
  readonly unreached: readonly string[];
}

/** A partition of all traffic. */
export class Partition {
  readonly window: FaultWindow;
  readonly #members: readonly string[];
  /** By sender. A ring has one block per member, so a test of a link must not read them all. */
  readonly #blocked = new Map<string, Set<string>[]>();
  readonly #sides = new Map<string, Side>();

  constructor(window: FaultWindow, cuts: readonly LinkBlock[], members: readonly string[]) {
    this.window = window;
    this.#members = members;
    for (const { from, to } of cuts) {
      const receivers = new Set(to);
      for (const name of from) this.#blocked.getOrInsertComputed(name, () => []).push(receivers);
    }
  }

  blocks(from: string, to: string): boolean {
    return this.#blocked.get(from)?.some((receivers) => receivers.has(to)) === true;
  }

  blocksAnyAmong(members: ReadonlySet<string>): boolean {
    const hasReceiver = new Map<Set<string>, boolean>();
    const isAmong = (to: Set<string>) => hasReceiver.getOrInsertComputed(to, () => !to.isDisjointFrom(members));
    return members.values().some((name) => this.#blocked.get(name)?.some(isAmong));
  }

  sideOf(member: string): Side {
    const known = this.#sides.get(member);
    if (known !== undefined) return known;
    const reaches = this.#search(member, (a, b) => this.blocks(a, b));
    const members = reaches.intersection(this.#search(member, (a, b) => this.blocks(b, a)));
    const side = { members, reaches, unreached: this.#members.filter((name) => !reaches.has(name)) };
    for (const name of side.members) this.#sides.set(name, side);
    return side;
  }

  #search(first: string, blocks: (from: string, to: string) => boolean): Set<string> {
    const [found, remaining] = [new Set([first]), new Set(this.#members)];
    for (const a of found) {
      for (const b of remaining) {
        if (blocks(a, b)) continue;
        remaining.delete(b);
        found.add(b);
      }
    }
    return found;
  }
}

const known = new WeakMap<Separations, Partition[]>();

/** Returns the partitions that took effect. */
export const partitionsOf = (separations: Separations, members: readonly string[]): readonly Partition[] =>
  known.getOrInsertComputed(separations, () =>
    separations.partitions
      .filter(({ window }) => window.appliedAt !== Infinity)
      .map(({ window, cuts }) => new Partition(window, cuts, members)),
  );
