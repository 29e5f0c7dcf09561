/**
 * A table with at most one value per member, keyed by member number (its roster index) and listed in insertion order.
 */

import { byKey } from './by-key.ts';
import { ALIVE, type Update } from './membership-order.ts';
import { INCARNATION, LIFE, NAME } from './update-fields.ts';

/** Simulated members share one roster array, so everything derived from it is cached and shared too. */
const cache = new WeakMap<readonly string[], ReadonlyMap<string, number>>();

/** Returns each name's index in the roster, which must not be mutated. */
export function rosterIndexes(roster: readonly string[]): ReadonlyMap<string, number> {
  return cache.getOrInsertComputed(roster, () => new Map(roster.map((name, number) => [name, number])));
}

const orders = new WeakMap<ReadonlyMap<string, number>, readonly number[]>();

/** Returns the members' roster indexes, sorted by name. */
export function indexesByName(numbers: ReadonlyMap<string, number>): readonly number[] {
  return orders.getOrInsertComputed(numbers, () => [...numbers].sort(byKey).map(([, number]) => number));
}

/** Interned `name/life` strings, by roster, rank of the name, and life. */
const lifeIds = new WeakMap<ReadonlyMap<string, number>, string[][]>();

/** Formats an update's `name/life`. `rank` is its index in the result of `Table.byName`. */
export type LifeIdFormatter = (update: Update, rank: number) => string;

/** Returns a formatter that interns its results. */
export function lifeIdFormatter(numbers: ReadonlyMap<string, number>): LifeIdFormatter {
  const cache = lifeIds.getOrInsertComputed(numbers, () => Array.from(numbers, () => []));
  return (update, rank) => {
    const lives = cache[rank] as string[];
    const life = update[LIFE];
    lives[life] ??= `${update[NAME]}/${life}`;
    return lives[life];
  };
}

/** The most recently built alive update of each member, by roster and member number. */
const aliveUpdates = new WeakMap<ReadonlyMap<string, number>, (Update | undefined)[]>();

export type AliveUpdateFactory = (name: string, life: number, incarnation: number) => Update;

/**
 * Returns a function that builds alive updates. They are interned, so simulated members that agree share one object.
 */
export function aliveUpdateFactory(numbers: ReadonlyMap<string, number>): AliveUpdateFactory {
  const cache = aliveUpdates.getOrInsertComputed(numbers, () => []);
  return (name, life, incarnation) => {
    const number = numbers.get(name);
    const last = number === undefined ? undefined : cache[number];
    if (last !== undefined && last[LIFE] === life && last[INCARNATION] === incarnation) return last;
    const update: Update = [name, life, incarnation, ALIVE];
    if (number !== undefined) cache[number] = update;
    return update;
  };
}

/** For each list made by `listWith`: the member numbers of its values, from the second value on. */
const listIndexes = new WeakMap<readonly unknown[], readonly number[]>();

export interface Table<T> {
  /** Returns undefined if no member has this name. */
  get(name: string): T | undefined;
  /** `name` must be in the roster. */
  set(name: string, value: T): void;
  /**
   * Returns the values sorted by member name, with `selfValue` for the member `name` and undefined where none is set.
   */
  byName(name: string, selfValue: T): readonly (T | undefined)[];
  /** Returns `selfValue` followed by all values. The list must not be mutated. */
  listWith(selfValue: T): readonly T[];
  /**
   * Filters a list down to the values that this table may not have. Simulated members pass objects by reference, so a
   * list from another table is filtered by identity. Any other list may be returned unfiltered.
   */
  filterUnknown(list: readonly T[]): readonly T[];
  /** Returns a key that is equal only for tables with equal views, so that they can share one view. Optional. */
  viewKey?(selfValue: T): string;
}

/** The roster indexes as objects without a prototype, whose lookups take two thirds of the time of a map's. */
const dictionaries = new WeakMap<ReadonlyMap<string, number>, Readonly<Record<string, number>>>();

export class MemberTable<T> implements Table<T> {
  readonly #numbers: ReadonlyMap<string, number>;
  readonly #dictionary: Readonly<Record<string, number>>;
  readonly #values: (T | undefined)[];
  /** Numbers of the members that have a value, in insertion order. */
  readonly #insertionOrder: number[] = [];
  /** The last lookup. Handling one message or update looks up the same member several times. */
  #lastName = '';
  #lastNumber: number | undefined;

  constructor(numbers: ReadonlyMap<string, number>) {
    this.#numbers = numbers;
    this.#dictionary = dictionaries.getOrInsertComputed(numbers, () =>
      Object.assign(Object.create(null), Object.fromEntries(numbers)),
    );
    this.#values = new Array<T | undefined>(numbers.size).fill(undefined);
  }

  #numberOf(name: string): number | undefined {
    if (name !== this.#lastName) {
      this.#lastName = name;
      this.#lastNumber = this.#dictionary[name];
    }
    return this.#lastNumber;
  }

  get(name: string): T | undefined {
    const number = this.#numberOf(name);
    return number === undefined ? undefined : this.#values[number];
  }

  set(name: string, value: T): void {
    const number = this.#numberOf(name) as number;
    if (this.#values[number] === undefined) this.#insertionOrder.push(number);
    this.#values[number] = value;
  }

  byName(name: string, selfValue: T): (T | undefined)[] {
    const selfNumber = this.#numbers.get(name);
    return indexesByName(this.#numbers).map((number) => (number === selfNumber ? selfValue : this.#values[number]));
  }

  values(): T[] {
    return this.#insertionOrder.map((number) => this.#values[number] as T);
  }

  listWith(selfValue: T): readonly T[] {
    const list = new Array<T>(1 + this.#insertionOrder.length);
    let at = 0;
    list[at++] = selfValue;
    for (const number of this.#insertionOrder) list[at++] = this.#values[number] as T;
    // Safe to share without copying, because the array is append-only.
    listIndexes.set(list, this.#insertionOrder);
    return list;
  }

  filterUnknown(list: readonly T[]): readonly T[] {
    const numbers = listIndexes.get(list);
    if (numbers === undefined) return list;
    const unknown = [list[0] as T];
    for (let at = 1; at < list.length; at++) {
      const value = list[at] as T;
      if (this.#values[numbers[at - 1] as number] !== value) unknown.push(value);
    }
    return unknown;
  }
}
