/** Writes the history file in synced chunks. */
import { closeSync, fsync, fsyncSync, openSync, writeSync } from 'node:fs';
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { InvariantError } from '../../../util/errors.ts';
import { HistoryHash } from './history-hash.ts';

const WRITE_CHUNK_CHARACTERS = 1 << 18;

/** Appends lines to a new file. */
export class HistoryWriter {
  readonly #path: string;
  readonly #fd: number;
  readonly #hash = new HistoryHash();
  #pending: string[] = [];
  #size = 0;
  #failure: unknown;
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
    this.#fd = openSync(path, 'wx');
  }

  /** Buffers a line. Rethrows the error of an earlier failed write. */
  write(line: HistoryLine): void {
    if (this.#failure !== undefined) throw this.#failure;
    const text = JSON.stringify(line);
    this.#pending.push(text);
    this.#size += text.length;
    // The header is excluded from the hash, so it is written by itself.
    if (line.type === 'environment') this.#write(false);
    else if (this.#size >= WRITE_CHUNK_CHARACTERS) this.flush();
  }

  /** Writes pending lines and starts an asynchronous fsync. */
  flush(): void {
    this.#write();
    // A network file system reports a full disk only on fsync, and only once.
    fsync(this.#fd, (error) => {
      this.#failure ??= asDiskFull(error, this.#path);
    });
  }

  /** Writes pending lines. A failed write leaves a gap in the file, so all later writes are refused. */
  #write(isHashed = true): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#pending.length === 0) return;
    const bytes = Buffer.from(`${this.#pending.join('\n')}\n`);
    this.#pending = [];
    this.#size = 0;
    // Hash the whole chunk: hashing line by line takes as long as serializing.
    if (isHashed) this.#hash.addBytes(bytes);
    this.#guardIo(() => {
      for (let at = 0; at < bytes.length;) at += writeSync(this.#fd, bytes, at);
    });
  }

  #guardIo(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#failure = asDiskFull(error, this.#path) ?? error;
      throw this.#failure;
    }
  }

  /** Syncs everything to disk, closes the file and returns the hash. */
  end(): string {
    this.#write();
    this.#guardIo(() => fsyncSync(this.#fd));
    this.close();
    return this.#hash.end();
  }

  /** Closes the file, dropping pending lines. Deleting the file frees no space until it is closed. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#failure ??= new InvariantError(`${this.#path} is closed`);
    closeSync(this.#fd);
  }
}
