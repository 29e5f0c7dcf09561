/** Moves forward in time over half-open intervals, and keeps those that are active. */
export class Sweep<Item extends { readonly from: number; readonly until: number }> {
  /** In the order in which they were given. */
  active: readonly Item[] = [];
  readonly #indexes: ReadonlyMap<Item, number>;
  /** The latest first. */
  readonly #waiting: Item[];

  constructor(items: readonly Item[]) {
    this.#indexes = new Map(items.map((item, index) => [item, index]));
    this.#waiting = items.toSorted((a, b) => a.from - b.from).reverse();
  }

  /** Returns the intervals that began since the last call, even if they have ended. */
  advance(time: number): Item[] {
    const begun = this.#waiting.splice(this.#waiting.findLastIndex(({ from }) => from > time) + 1).reverse();
    this.active = this.inOrder([...this.active, ...begun].filter(({ until }) => until > time));
    return begun;
  }

  inOrder(items: readonly Item[]): Item[] {
    return items.toSorted((a, b) => (this.#indexes.get(a) ?? 0) - (this.#indexes.get(b) ?? 0));
  }

  get hasAnyEnded(): boolean {
    return this.active.length + this.#waiting.length < this.#indexes.size;
  }
}
