/** Follows a log file by its name, as `tail -F` does, and passes on whole lines. */
import { closeSync, constants, type FSWatcher, fstatSync, lstatSync, openSync, readSync, watch } from 'node:fs';
import { attempt } from '../../../util/attempt.ts';

/** How soon a file is noticed that is new or was rotated. */
const POLL_EVERY_MS = 20;
const buffer = Buffer.allocUnsafe(1 << 18);

export class FileFollower {
  readonly #path: string;
  readonly #onText: (text: string) => void;
  readonly #timer = setInterval(() => this.#poll(), POLL_EVERY_MS);
  /** While it is open, its inode cannot be that of its successor. */
  #open: { readonly file: number; readonly watcher: FSWatcher | undefined; offset: number } | undefined;

  constructor(path: string, onText: (text: string) => void) {
    this.#path = path;
    this.#onText = onText;
    this.#poll();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#poll();
    this.#release();
  }

  #poll(): void {
    const stats = attempt(() => lstatSync(this.#path, { throwIfNoEntry: false }));
    if (this.#open !== undefined && stats?.ino !== fstatSync(this.#open.file).ino) this.#release();
    const file = this.#open || !stats?.isFile() ? undefined : attempt(() => openSync(this.#path, constants.O_NOFOLLOW));
    if (file !== undefined) {
      const watcher = attempt(() => watch(this.#path, () => this.#read(false)).on('error', () => undefined));
      this.#open = { file, watcher, offset: 0 };
    }
    this.#read(false);
  }

  #release(): void {
    this.#read(true);
    this.#open?.watcher?.close();
    if (this.#open !== undefined) closeSync(this.#open.file);
    this.#open = undefined;
  }

  #read(isLast: boolean): void {
    const open = this.#open;
    if (open === undefined) return;
    const { size } = fstatSync(open.file);
    if (size < open.offset) open.offset = 0;
    while (open.offset < size) {
      const read = buffer.subarray(0, readSync(open.file, buffer, 0, buffer.length, open.offset));
      const end = read.lastIndexOf('\n') + 1 || (isLast || read.length === buffer.length ? read.length : 0);
      if (end === 0) return;
      open.offset += end;
      this.#onText(read.toString('utf8', 0, end).replace(/[^\n]$/, '$&\n'));
    }
  }
}
