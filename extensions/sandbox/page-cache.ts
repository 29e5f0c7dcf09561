/**
 * The changes to a disk that a power loss can still undo. As on ext4 and XFS, changes to directories reach the disk in
 * order, through a journal, and each file's data follows independently of them: a file that was renamed without an
 * fsync may come back empty.
 */
import type { Random } from '../../impl/protocol.ts';

/** ext4's default for the mount option `commit`. */
export const JOURNAL_COMMIT_MS = 5000;
/** The default of vm.dirty_expire_centisecs. */
const WRITEBACK_MS = 30_000;
const JOURNAL = {};

/** Reverts a change. A write keeps the whole sectors within this fraction of its bytes. */
type Undo = (keptFraction: number) => void;

export class PageCache {
  readonly #nowMs: () => number;
  /** By file, and for the journal, in order of time. */
  readonly #dirty = new Map<object, { readonly durableAtMs: number; readonly undo: Undo }[]>();
  #sweptAtMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Records a change to a file's data or, without a file, to directories. */
  record(undo: Undo, file: object = JOURNAL): void {
    const nowMs = this.#nowMs();
    if (nowMs - this.#sweptAtMs > JOURNAL_COMMIT_MS) this.#writeBack();
    this.#dirty
      .getOrInsertComputed(file, () => [])
      .push({ durableAtMs: nowMs + (file === JOURNAL ? JOURNAL_COMMIT_MS : WRITEBACK_MS), undo });
  }

  /** An fsync of a file or directory, which also commits the journal. */
  sync(entry: object): void {
    this.#dirty.delete(entry);
    this.#dirty.delete(JOURNAL);
  }

  /** Of each file's changes, and of the journal, keeps none, all, or those up to a random point. */
  losePower(random: Random): void {
    this.#writeBack();
    for (const changes of this.#dirty.values()) {
      const kept = changes.length * ([0, 1][random.int(3)] ?? random.next());
      for (let index = changes.length - 1; index >= Math.floor(kept); index--)
        changes[index]?.undo(Math.max(0, kept - index));
    }
    this.#dirty.clear();
  }

  #writeBack(): void {
    this.#sweptAtMs = this.#nowMs();
    for (const [file, changes] of this.#dirty) {
      const first = changes.findIndex(({ durableAtMs }) => durableAtMs > this.#sweptAtMs);
      if (first < 0) this.#dirty.delete(file);
      else changes.splice(0, first);
    }
  }
}
