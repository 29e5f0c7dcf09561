/**
 * Members write their data and logs to a private directory outside the results, so that even a run that is killed leaves
 * neither in what CI uploads. The results get a masked copy of the logs.
 */
import { accessSync, constants, lstatSync, mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { attempt } from '../../util/attempt.ts';
import { UserError } from '../../util/errors.ts';
import { adoptDirectory, createDirectory, createNewDirectory, removeDirectory } from './directories.ts';
import { LogCopier } from './log-copier.ts';
import { Scratch } from './scratch.ts';

const KEPT_NAME = /^hearsay-state-\d{13}-[0-9a-f]{6}$/;
/** For all failed runs of this user together. */
const KEPT = { runs: 10, bytes: 1e9 };

/** /tmp is often in memory, where a database would fill the RAM and `fsync` would take no time. */
export function diskTemporaryDirectory(): string {
  const isWritable = (path = ''): unknown => attempt(() => accessSync(path, constants.W_OK) ?? true);
  const found = [process.env.TMPDIR, '/var/tmp', '/tmp'].find(isWritable);
  if (found !== undefined) return found;
  throw new UserError('members need a temporary directory', process.env.TMPDIR, 'set TMPDIR to a writable directory');
}

export class MemberFiles {
  readonly #scratch = new Scratch(diskTemporaryDirectory());
  /** Has the subdirectories `members/`, for logs, and `state/`. */
  readonly path = this.#scratch.path;
  /** Undefined unless the run is stored. */
  readonly logs: LogCopier | undefined;

  /** `results` is the absolute path of the run's directory, if it has one. */
  constructor(results: string | undefined) {
    this.logs = results === undefined ? undefined : new LogCopier(join(this.path, 'members'), join(results, 'members'));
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

  /** Completes the copy of the logs, without stalling concurrent runs as `remove` would. Later lines are left out. */
  async catchUp(): Promise<void> {
    this.logs?.end();
    while (this.logs?.copy(true)) await setImmediate();
  }

  /** Completes the copy of the logs, and removes the directory. Call once the members have exited. */
  remove(): void {
    this.logs?.close();
    // This must not cost the run its verdict. The guardian tries again when hearsay exits.
    attempt(() => this.#scratch.remove());
  }

  /** Moves the members' data out of the way of `remove`. Returns a note on where it is, if there is any. */
  keepState(limits = KEPT): string | undefined {
    const state = join(this.path, 'state');
    const bytes = bytesIn(state);
    if (bytes === 0) return undefined;
    const hint = 'HEARSAY_KEEP_STATE=1 stores it in the results.\n';
    if (bytes > limits.bytes) return `The members' data was too large to keep. ${hint}`;
    const kept = this.#makeRoom(bytes, limits);
    renameSync(state, kept);
    return `${kept}\nThis directory has the members' data, until that of later failures replaces it. ${hint}`;
  }

  /** Keeps a masked copy of the logs in `source`, for a run that ends without results. Returns its directory. */
  keepLogs(source: string): string | undefined {
    const bytes = bytesIn(source);
    if (bytes === 0) return undefined;
    const kept = this.#makeRoom(bytes, KEPT);
    mkdirSync(kept, { mode: 0o700 });
    new LogCopier(source, kept).close();
    return kept;
  }

  /** Removes what the oldest failures have left, as far as the limits require. Returns a path for this one. */
  #makeRoom(bytes: number, limits: typeof KEPT): string {
    const parent = dirname(this.path);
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
    return join(parent, `hearsay-state-${Date.now()}-${basename(this.path).slice(-6)}`);
  }
}

function bytesIn(path: string): number {
  const stats = attempt(() => lstatSync(path));
  if (stats?.isFile()) return Math.max(1, stats.blocks * 512);
  const names = stats?.isDirectory() ? attempt(() => readdirSync(path)) : [];
  return (names ?? []).reduce((sum, name) => sum + bytesIn(join(path, name)), 0);
}
