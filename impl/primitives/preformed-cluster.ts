/**
 * Peer sets for a cluster that starts formed: one list shared by all members, plus each member's changes to it. Memory
 * then grows with the number of events, not with the square of the cluster size.
 */
import type { PeerPool } from '../member/peers.ts';
import type { Random } from '../protocol.ts';
import type { AliveUpdateFactory } from './member-table.ts';
import type { Update } from './membership-order.ts';
import type { RoundRobin } from './rotation.ts';

type MemberNumbers = ReadonlyMap<string, number>;

/** The initial membership of a formed cluster, shared by all its members. */
export interface InitialMembership {
  readonly numbers: MemberNumbers;
  /** By roster index. */
  readonly names: readonly string[];
  /** By roster index: the alive update for the member's first life. */
  readonly updates: readonly Update[];
}

const cache = new WeakMap<MemberNumbers, InitialMembership>();

/** Returns the initial membership, cached so that all simulated members share one object. */
export function initialMembershipOf(numbers: MemberNumbers, alive: AliveUpdateFactory): InitialMembership {
  return cache.getOrInsertComputed(numbers, () => {
    const names = [...numbers.keys()];
    return { numbers, names, updates: names.map((name) => alive(name, 1, 0)) };
  });
}

/** A subset of a formed cluster's members, initially all but this one. */
class PreformedSubset {
  protected readonly all: InitialMembership;
  /** This member, and members that have left or died. */
  protected readonly excluded: Set<string>;
  readonly #self: string;

  constructor(all: InitialMembership, self: string) {
    this.all = all;
    this.excluded = new Set([self]);
    this.#self = self;
  }

  get count(): number {
    return this.all.names.length - this.excluded.size;
  }

  add(name: string): void {
    if (name !== this.#self) this.excluded.delete(name);
  }

  remove(name: string): void {
    this.excluded.add(name);
  }
}

export class PreformedPeers extends PreformedSubset implements PeerPool {
  readonly #random: Random;

  constructor(all: InitialMembership, self: string, random: Random) {
    super(all, self);
    this.#random = random;
  }

  has(name: string): boolean {
    return this.all.numbers.has(name) && !this.excluded.has(name);
  }

  sample(count: number, except?: string): string[] {
    const { names } = this.all;
    const isEligible = (name: string): boolean => name !== except && !this.excluded.has(name);
    // Rejection sampling is fast only if a random name is likely to be eligible; otherwise filter the list.
    if (count > this.count / 4 || this.count < names.length / 4)
      return this.#random.sample(names.filter(isEligible), count);
    const chosen: string[] = [];
    while (chosen.length < count) {
      const name = names[this.#random.int(names.length)] as string;
      if (isEligible(name) && !chosen.includes(name)) chosen.push(name);
    }
    return chosen;
  }
}

/**
 * Round-robin over all peers, reshuffled on each pass by a lazy Fisher-Yates shuffle. A peer added after its turn waits
 * a pass.
 */
export class PreformedRoundRobin extends PreformedSubset implements RoundRobin {
  /** Roster indexes that the shuffle has displaced, by their new position. */
  readonly #moved = new Map<number, number>();
  #next = 0;

  get size(): number {
    return this.count;
  }

  next(random: Random): string | undefined {
    const { names } = this.all;
    while (this.count > 0) {
      if (this.#next === names.length) this.#next = 0;
      const at = this.#next++;
      const swapIndex = at + random.int(names.length - at);
      const number = this.#moved.get(swapIndex) ?? swapIndex;
      if (swapIndex !== at) this.#moved.set(swapIndex, this.#moved.get(at) ?? at);
      this.#moved.delete(at);
      const name = names[number] as string;
      if (!this.excluded.has(name)) return name;
    }
    return undefined;
  }
}
