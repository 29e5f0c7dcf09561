/**
 * The membership table of a member in a cluster that starts formed. Members share its pages copy-on-write, so memory
 * and the cost of a full state exchange grow with the number of events, not with the square of the cluster size.
 */
import { messageBytes } from '../wire/data.ts';
import { type LazyListSource, lazyList, lazySourceOf } from '../wire/lazy-list.ts';
import { indexesByName, type Table } from './member-table.ts';
import { ALIVE, DEAD, type Update } from './membership-order.ts';
import type { InitialMembership } from './preformed-cluster.ts';
import { LIFE, STATUS } from './update-fields.ts';

const PAGE_BITS = 5;
const PAGE_SIZE = 1 << PAGE_BITS;

/** Updates by roster index, split into pages. */
type Pages = readonly (readonly Update[])[];

/** An immutable snapshot of a member's full state. */
class TableSnapshot implements LazyListSource<Update> {
  readonly all: InitialMembership;
  readonly pages: Pages;
  readonly itemBytes: number;

  constructor(all: InitialMembership, pages: Pages, itemBytes: number) {
    this.all = all;
    this.pages = pages;
    this.itemBytes = itemBytes;
  }

  get length(): number {
    return this.all.names.length;
  }

  items(): Update[] {
    return this.pages.flat();
  }
}

const initialSnapshots = new WeakMap<InitialMembership, TableSnapshot>();

function initialSnapshotOf(all: InitialMembership): TableSnapshot {
  const { updates } = all;
  const count = Math.ceil(updates.length / PAGE_SIZE);
  const pages = Array.from({ length: count }, (_, page) => updates.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE));
  const bytes = updates.reduce((sum, update) => sum + messageBytes(update), 0);
  return new TableSnapshot(all, pages, bytes);
}

export class PreformedTable implements Table<Update> {
  readonly #numbers: ReadonlyMap<string, number>;
  readonly #initial: TableSnapshot;
  readonly #selfNumber: number;
  /** Includes the member's update about itself, as of the last snapshot or view. */
  #pages: Pages;
  /** Pages that other members may reference. They are copied before a write. */
  #shared: Pages;
  #bytes: number;
  /** Cached view key; undefined after a change. */
  #viewKey: string | undefined;

  constructor(all: InitialMembership, self: string) {
    this.#numbers = all.numbers;
    this.#initial = initialSnapshots.getOrInsertComputed(all, () => initialSnapshotOf(all));
    this.#selfNumber = all.numbers.get(self) ?? -1;
    this.#pages = this.#initial.pages;
    this.#shared = this.#pages;
    this.#bytes = this.#initial.itemBytes;
  }

  get(name: string): Update | undefined {
    const number = this.#numbers.get(name);
    return number === undefined || number === this.#selfNumber ? undefined : this.#at(number);
  }

  #at(number: number): Update {
    return (this.#pages[number >> PAGE_BITS] as Update[])[number & (PAGE_SIZE - 1)] as Update;
  }

  set(name: string, value: Update): void {
    this.#put(this.#numbers.get(name) as number, value);
  }

  #put(number: number, update: Update): void {
    const before = this.#at(number);
    if (before === update) return;
    if (this.#pages === this.#shared) this.#pages = this.#shared.slice();
    const pages = this.#pages as Update[][];
    const at = number >> PAGE_BITS;
    if (pages[at] === this.#shared[at]) pages[at] = (pages[at] as Update[]).slice();
    (pages[at] as Update[])[number & (PAGE_SIZE - 1)] = update;
    this.#bytes += messageBytes(update) - messageBytes(before);
    this.#viewKey = undefined;
  }

  byName(_: string, selfUpdate: Update): readonly Update[] {
    this.#put(this.#selfNumber, selfUpdate);
    return indexesByName(this.#numbers).map((number) => this.#at(number));
  }

  listWith(selfUpdate: Update): readonly Update[] {
    this.#put(this.#selfNumber, selfUpdate);
    this.#shared = this.#pages;
    return lazyList(new TableSnapshot(this.#initial.all, this.#pages, this.#bytes));
  }

  filterUnknown(list: readonly Update[]): readonly Update[] {
    const snapshot = lazySourceOf(list);
    if (!(snapshot instanceof TableSnapshot) || snapshot.all !== this.#initial.all) return list;
    const unknown: Update[] = [];
    const theirs = snapshot.pages;
    for (let at = 0; at < theirs.length; at++) {
      const page = theirs[at] as Update[];
      const initialPage = this.#initial.pages[at] as Update[];
      // A page that is unchanged since the start contains nothing new.
      if (page === initialPage) continue;
      const localPage = this.#pages[at] as Update[];
      for (let offset = 0; offset < page.length; offset++) {
        const update = page[offset] as Update;
        if (update !== initialPage[offset] && update !== localPage[offset]) unknown.push(update);
      }
    }
    return unknown;
  }

  viewKey(selfUpdate: Update): string {
    this.#put(this.#selfNumber, selfUpdate);
    this.#viewKey ??= this.#encodeChanges();
    return this.#viewKey;
  }

  #encodeChanges(): string {
    const changes: number[] = [];
    this.#pages.forEach((page, at) => {
      const initialPage = this.#initial.pages[at] as Update[];
      if (page === initialPage) return;
      page.forEach((update, offset) => {
        if (update === initialPage[offset] || (update[LIFE] === 1 && update[STATUS] === ALIVE)) return;
        changes.push(at * PAGE_SIZE + offset, update[LIFE], Math.min(update[STATUS], DEAD));
      });
    });
    return changes.join();
  }
}
