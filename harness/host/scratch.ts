/**
 * Temporary directories, with the processes that work for them. Their owner removes them. If it dies, a guardian does;
 * and if that dies too, the next hearsay that needs one.
 */
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { basename, join, sep } from 'node:path';
import { attempt } from '../../util/attempt.ts';
import { type Environment, SCRATCH_VARIABLE } from '../../util/environment.ts';
import { adoptDirectory, createNewDirectory, removeDirectory } from './directories.ts';
import { GuardianClient } from './guardian-client.ts';
import { isRunning, pidNamespace } from './process-stat.ts';

/**
 * The name has the owner's pid and the space in which that is valid. A file could be lost halfway through creation or
 * removal.
 */
const NAME = /^hearsay-(\d+)-([0-9a-f]{6})[0-9a-f]{6}$/;
const pidSpace = (): string => createHash('sha256').update(`${hostname()} ${pidNamespace()}`).digest('hex').slice(0, 6);

/**
 * Describes what else must be undone, such as an image's tag. A directory with this file waits for code that can do so.
 */
export const UNDO_FILE = 'hearsay-undo.json';

const swept = new Set<string>();

export class Scratch {
  /** Has no symbolic links. */
  readonly path: string;
  /** A process with this environment is killed if the owner dies, and so are its descendants. */
  readonly marker: Environment;
  /** Undefined in a search's pod, which has a single bundle, and whose files end with it. */
  readonly #guard: GuardianClient | undefined;

  constructor(parent = tmpdir()) {
    const root = realpathSync(parent);
    if (!swept.has(root)) removeAbandoned(root);
    swept.add(root);
    this.path = join(root, `hearsay-${process.pid}-${pidSpace()}${randomBytes(3).toString('hex')}`);
    this.marker = { [SCRATCH_VARIABLE]: this.path };
    this.#guard = attempt(() => new GuardianClient({ standsBy: true }));
    this.#guard?.removeScratchOnExit(this.path);
    try {
      createNewDirectory(this.path);
    } catch (error) {
      this.#guard?.dismiss();
      throw error;
    }
  }

  /** Has a process group killed if the owner dies, also where the marker cannot be read, as on macOS. */
  watchGroup(leader: number): void {
    this.#guard?.watchGroup(leader);
  }

  releaseGroup(leader: number): void {
    this.#guard?.release(leader);
  }

  killProcesses(): void {
    killMarked(this.path);
  }

  remove(): void {
    removeDirectory(this.path);
    this.#guard?.dismiss();
  }

  /** For a directory that the process needs until it exits. */
  removeOnExit(): this {
    process.once('exit', () => this.remove());
    return this;
  }
}

/** Runs synchronous work with a scratch directory. */
export function withScratch<T>(use: (scratch: Scratch) => T): T {
  const scratch = new Scratch();
  try {
    return use(scratch);
  } finally {
    scratch.remove();
  }
}

export const isInScratch = (path: string): boolean => path.split(sep).some((name) => NAME.test(name));

/** A process may fork between a scan and its signal. */
const MAX_SCANS = 20;

/** Also finds processes that have left their group or session. Linux only. */
function killMarked(path: string): void {
  if (!existsSync('/proc/self/environ')) return;
  const killed = new Set<string>([String(process.pid)]);
  for (let scan = 0, count = 0; scan < MAX_SCANS && count < killed.size; scan++) {
    count = killed.size;
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name) && !killed.has(name))) {
      try {
        if (!`\0${readFileSync(`/proc/${pid}/environ`, 'utf8')}`.includes(`\0${SCRATCH_VARIABLE}=${path}\0`)) continue;
        process.kill(Number(pid), 'SIGKILL');
        killed.add(pid);
      } catch {
        // The process just exited, or belongs to another user.
      }
    }
  }
}

/** Whether this user's hearsay made the directory, on this machine. */
function isOurScratch(path: string): boolean {
  if (NAME.exec(basename(path))?.[2] !== pidSpace()) return false;
  const stats = lstatSync(path, { throwIfNoEntry: false });
  return stats?.isDirectory() === true && stats.uid === process.getuid?.();
}

/**
 * Kills the processes of a dead owner's directory, and makes it removable. Returns false if it is no scratch directory.
 */
export function takeOver(path: string): boolean {
  if (!isOurScratch(path)) return false;
  killMarked(path);
  adoptDirectory(path);
  return true;
}

/**
 * Removes the directories in `parent` whose owner has exited. Returns those that it had to leave for their UNDO_FILE.
 */
export function removeAbandoned(parent: string): string[] {
  const pending: string[] = [];
  // Another process may be removing a directory too, or it cannot be removed. Neither concerns this command.
  attempt(() => {
    const root = realpathSync(parent);
    const abandoned = readdirSync(root)
      .filter((name) => NAME.test(name) && !isRunning(Number(NAME.exec(name)?.[1])))
      .map((name) => join(root, name));
    // All processes first, since those of one directory may write into another.
    for (const path of abandoned.filter((each) => attempt(() => takeOver(each)))) {
      if (existsSync(join(path, UNDO_FILE))) pending.push(path);
      else attempt(() => removeDirectory(path));
    }
  });
  return pending;
}
