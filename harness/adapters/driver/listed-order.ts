/** Follows the order of the list that one process returns from `deliveries()`. */

/** A list without any order changes with each poll. Reporting all its versions would make the history quadratic. */
const MAX_REWRITES = 10;

/**
 * - `extended`: the list agrees with the earlier ones, although it may have lost values at either end.
 * - `rewritten`: it does not, so its order has to be reported anew.
 * - `unstable`: it was rewritten too often for that.
 */
export type ListChange = 'extended' | 'rewritten' | 'unstable';

export class ListedOrder {
  /** Of the values since the last rewrite. */
  readonly #positions = new Map<string, number>();
  #rewrites = 0;

  /** Takes the distinct values of a poll. `added` are those whose position is to be reported. */
  update(list: readonly string[]): { readonly change: ListChange; readonly added: ReadonlySet<string> } {
    const known = this.#positions;
    const offset = known.get(list[0] ?? '') ?? 0;
    const agrees = list.every((value, i) => known.get(value) === (offset + i < known.size ? offset + i : undefined));
    if (!agrees) known.clear();
    const added = new Set(list.filter((value) => !known.has(value)));
    for (const value of added) known.set(value, known.size);
    if (agrees) return { change: 'extended', added };
    return ++this.#rewrites > MAX_REWRITES ? { change: 'unstable', added: new Set() } : { change: 'rewritten', added };
  }
}
