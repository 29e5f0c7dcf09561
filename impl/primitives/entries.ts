/** A Map or WeakMap. */
type Entries<K, V> = { get(key: K): V | undefined; set(key: K, value: V): unknown };

/** Returns the value for a key, creating and storing it first if it is missing. */
export function entryOf<K, V>(entries: Entries<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = entries.get(key);
  if (value === undefined) {
    value = create();
    entries.set(key, value);
  }
  return value;
}

/** Appends items to the list for a key, creating the list if needed. */
export function addTo<K, V>(lists: Entries<K, V[]>, key: K, ...items: readonly V[]): void {
  entryOf(lists, key, () => []).push(...items);
}

/** Orders a map's entries by their string keys, which are distinct. */
export function byKey([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}
