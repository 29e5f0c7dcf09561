/**
 * Members write their data and logs to a private directory outside the results, so that even a run that is killed leaves
 * neither in what CI uploads. The results get a masked copy of the logs.
 */
import {
  accessSync,
  appendFileSync,
  closeSync,
  constants,
  existsSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { UserError } from '../model/errors.ts';
import { attempt } from '../util/attempt.ts';
import { quoteOutput } from '../util/mask.ts';
import { sumOf } from '../util/statistics.ts';
import { adoptDirectory, createDirectory, createNewDirectory, removeDirectory } from './directories.ts';
import { Scratch } from './scratch.ts';

const COPY_EVERY_MS = 500;
const CHUNK_BYTES = 1 << 20;
const KEPT_NAME = /^hearsay-state-\d{13}-[0-9a-f]{6}$/;
/** For all failed runs of this user together. */
const KEPT = { runs: 10, bytes: 1e9 };

/** /tmp is often in memory, where a database would fill the RAM and `fsync` would take no time. */
function diskTemporaryDirectory(): string {
  const isWritable = (path = ''): unknown => attempt(() => accessSync(path, constants.W_OK) ?? true);
  const found = [process.env.TMPDIR, '/var/tmp', '/tmp'].find(isWritable);
  if (found !== undefined) return found;
  throw new UserError('members need a temporary directory', process.env.TMPDIR, 'set TMPDIR to a writable directory');
}

export class MemberFiles {
  readonly #scratch = new Scratch(diskTemporaryDirectory());
  /** Has the subdirectories `members/`, for logs, and `state/`. */
  readonly path = this.#scratch.path;
  readonly #results: string | undefined;
  /** By log: the bytes that have been copied. */
  readonly #copied = new Map<string, number>();
  readonly #buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  readonly #timer = setInterval(() => this.#copyLogs(false), COPY_EVERY_MS).unref();

  /** `results` is the absolute path of the run's directory, if it has one. */
  constructor(results: string | undefined) {
    this.#results = results;
    try {
      for (const parent of [this.path, results ?? this.path]) createDirectory(join(parent, 'members'));
      const state = join(this.path, 'state');
      if (results !== undefined && /^(1|true)$/.test(process.env.HEARSAY_KEEP_STATE ?? ''))
        symlinkSync(createNewDirectory(join(results, 'state')), state);
      else createNewDirectory(state);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** Copies the latest lines without waiting for the timer. */
  flush(): void {
    this.#copyLogs(false);
  }

  /** Copies what a member logged faster than the timer copies, without stalling concurrent runs as `remove` would. */
  async catchUp(): Promise<void> {
    // The count is fixed, in case a stray process still writes.
    for (
      let chunks = (2 * bytesIn(join(this.path, 'members'))) / CHUNK_BYTES;
      chunks >= 1 && this.#copyLogs(false);
      chunks--
    )
      await setImmediate();
  }

  /** Completes the copy of the logs, and removes the directory. Call once the members have exited. */
  remove(): void {
    clearInterval(this.#timer);
    this.#copyLogs(true);
    // This must not cost the run its verdict. The watchdog tries again when hearsay exits.
    attempt(() => this.#scratch.remove());
  }

  /** Moves the members' data out of the way of `remove`. Returns a note on where it is, if there is any. */
  keepState(limits = KEPT): string | undefined {
    const [state, parent] = [join(this.path, 'state'), dirname(this.path)];
    const bytes = bytesIn(state);
    if (bytes === 0) return undefined;
    const hint = 'HEARSAY_KEEP_STATE=1 stores it in the results.\n';
    if (bytes > limits.bytes) return `The members' data was too large to keep. ${hint}`;
    const earlier = readdirSync(parent).filter((name) => KEPT_NAME.test(name));
    const total = { runs: 1, bytes };
    for (const path of earlier
      .map((name) => join(parent, name))
      .sort()
      .reverse()) {
      attempt(() => {
        const stats = lstatSync(path);
        if (!stats.isDirectory() || stats.uid !== process.getuid?.()) return;
        total.bytes += bytesIn(path);
        if (++total.runs <= limits.runs && total.bytes <= limits.bytes) return;
        adoptDirectory(path);
        removeDirectory(path);
      });
    }
    const kept = join(parent, `hearsay-state-${Date.now()}-${basename(this.path).slice(-6)}`);
    renameSync(state, kept);
    return `${kept}\nThis directory has the members' data, until that of later failures replaces it. ${hint}`;
  }

  /** Returns whether there was anything to copy. */
  #copyLogs(isFinal: boolean): boolean {
    const [logs, results] = [join(this.path, 'members'), this.#results];
    if (results === undefined || !existsSync(logs)) return false;
    const before = sumOf([...this.#copied.values()]);
    for (const name of readdirSync(logs)) {
      // A full disk is reported by the run, and one that is interrupted at its start has removed its directory.
      attempt(() => {
        while (this.#copyChunk(join(logs, name), join(results, 'members', name), isFinal) && isFinal);
      });
    }
    return sumOf([...this.#copied.values()]) > before;
  }

  /** Returns whether there was anything to copy. An unfinished line may end within a secret, so it waits. */
  #copyChunk(from: string, to: string, isFinal: boolean): boolean {
    const offset = this.#copied.get(from);
    const file = openSync(from, 'r');
    const read = this.#buffer.subarray(0, readSync(file, this.#buffer, 0, CHUNK_BYTES, offset ?? 0));
    closeSync(file);
    const endOf = (separator: string): number => read.lastIndexOf(separator) + 1;
    const rest = read.length === CHUNK_BYTES ? endOf(' ') || read.length : isFinal ? read.length : 0;
    const end = endOf('\n') || rest;
    if (end > 0 || offset === undefined) appendFileSync(to, quoteOutput(read.toString('utf8', 0, end)));
    this.#copied.set(from, (offset ?? 0) + end);
    return end > 0;
  }
}

function bytesIn(path: string): number {
  const stats = attempt(() => lstatSync(path));
  if (stats?.isFile()) return Math.max(1, stats.blocks * 512);
  const names = stats?.isDirectory() ? attempt(() => readdirSync(path)) : [];
  return (names ?? []).reduce((sum, name) => sum + bytesIn(join(path, name)), 0);
}
