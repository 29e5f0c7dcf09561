/**
 * The u32 filters (tc-u32(8)) that lead a packet to its HTB class. The root table has an entry for each source, which
 * links to a table of destinations. Those tables never change, and sources with the same classes share one, so most
 * updates take time in proportion to the members and not to the pairs.
 */

/** The kernel gives the root table the next number, 0x800. */
export const MAX_TABLES = 0x7ff;

/** An address may be a range, with the length of its prefix. */
export type Destinations = readonly (readonly [address: string, classId: string])[];

export class LinkFilters {
  /** Handles, by content. */
  readonly #tables = new Map<string, string>();
  /** By source address: the handle of its entry in the root table, and the table that it links to. */
  readonly #sources = new Map<string, { readonly handle: string; table?: string | undefined }>();

  /** Returns the changes that give each source these classes, as verbs and arguments of `tc filter`. Each is atomic. */
  update(bySource: ReadonlyMap<string, Destinations>): [verb: string, args: string][] {
    const additions: [string, string][] = [];
    const switches: [string, string][] = [];
    const tableOf = (destinations: Destinations): string =>
      this.#tables.getOrInsertComputed(destinations.join(), () => {
        const table = `${(this.#tables.size + 1).toString(16)}:`;
        additions.push(['add', `handle ${table} u32 divisor 1`]);
        for (const [address, classId] of destinations)
          additions.push([
            'add',
            `u32 ht ${table} match ip dst ${address.includes('/') ? address : `${address}/32`} flowid ${classId}`,
          ]);
        return table;
      });
    for (const address of new Set([...this.#sources.keys(), ...bySource.keys()])) {
      const source = this.#sources.getOrInsertComputed(address, () => ({
        handle: `800::${(this.#sources.size + 1).toString(16)}`,
        table: undefined,
      }));
      const table = tableOf(bySource.get(address) ?? []);
      if (table !== source.table)
        switches.push(['replace', `handle ${source.handle} u32 match ip src ${address}/32 link ${table}`]);
      source.table = table;
    }
    return [...additions, ...switches];
  }
}
