/**
 * The peers of a member in a formed cluster: the list that all members share, and what has changed
 * since. So the memory for a large cluster grows with what happens in it, and not with the square of its size.
 */
import type { PeerPool } from '../member/peers.ts';
import type { Random } from '../protocol.ts';
import { entryOf } from './entries.ts';
import type { Update } from './membership-order.ts';
import type { Turns } from './rotation.ts';

type Numbers = ReadonlyMap<string, number>;

/** All members, as each knows the others at the start. */
export interface Everybody {
  readonly numbers: Numbers;
  /** By number. */
  readonly names: readonly string[];
  /** By number: the claim that the member lives, in its first life. */
  readonly claims: readonly Update[];
}

const known = new WeakMap<Numbers, Everybody>();

/** Returns the same object for all simulated members. `alive`: makes the claim that a member lives. */
export function everybodyOf(
  numbers: Numbers,
  alive: (name: string, life: number, incarnation: number) => Update,
): Everybody {
  return entryOf(known, numbers, () => {
    const names = [...numbers.keys()];
    return { numbers, names, claims: names.map((name) => alive(name, 1, 0)) };
  });
}

/** Peers to draw from. At the start these are all other members. */
export class FormedPeers implements PeerPool {
  readonly #all: Everybody;
  readonly #random: Random;
  readonly #self: string;
  /** The member itself, and members that have left or died. */
  readonly #without: Set<string>;

  constructor(all: Everybody, self: string, random: Random) {
    this.#all = all;
    this.#random = random;
    this.#self = self;
    this.#without = new Set([self]);
  }

  get count(): number {
    return this.#all.names.length - this.#without.size;
  }

  has(name: string): boolean {
    return this.#all.numbers.has(name) && !this.#without.has(name);
  }

  add(name: string): void {
    if (name !== this.#self) this.#without.delete(name);
  }

  remove(name: string): void {
    this.#without.add(name);
  }

  sample(count: number, except?: string): string[] {
    const { names } = this.#all;
    const isFree = (name: string): boolean => name !== except && !this.#without.has(name);
    // As long as most are peers, the next draw soon finds one.
    if (count > this.count / 4 || this.count < names.length / 4)
      return this.#random.sample(names.filter(isFree), count);
    const chosen: string[] = [];
    while (chosen.length < count) {
      const name = names[this.#random.int(names.length)] as string;
      if (isFree(name) && !chosen.includes(name)) chosen.push(name);
    }
    return chosen;
  }
}

/** The order in which a member contacts all others: shuffled anew for each turn, as far as it is needed. */
export class FormedTurns implements Turns {
  readonly #all: Everybody;
  readonly #self: string;
  readonly #without: Set<string>;
  /** Numbers that the shuffle has moved, by their new place. */
  readonly #moved = new Map<number, number>();
  #next = 0;

  constructor(all: Everybody, self: string) {
    this.#all = all;
    this.#self = self;
    this.#without = new Set([self]);
  }

  get size(): number {
    return this.#all.names.length - this.#without.size;
  }

  /** If its place in this turn has passed, it comes in the next one. */
  add(name: string): void {
    if (name !== this.#self) this.#without.delete(name);
  }

  remove(name: string): void {
    this.#without.add(name);
  }

  next(random: Random): string | undefined {
    const { names } = this.#all;
    while (this.size > 0) {
      if (this.#next === names.length) this.#next = 0;
      const at = this.#next++;
      const drawn = at + random.int(names.length - at);
      const number = this.#moved.get(drawn) ?? drawn;
      if (drawn !== at) this.#moved.set(drawn, this.#moved.get(at) ?? at);
      this.#moved.delete(at);
      const name = names[number] as string;
      if (!this.#without.has(name)) return name;
    }
    return undefined;
  }
}
