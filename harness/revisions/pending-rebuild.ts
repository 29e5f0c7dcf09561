/**
 * From the start of another revision's build until the new code has been built over it, the user's caches and tags may
 * hold the old code. A file records that, so that the next command knows of it however this one ends.
 */
import { readdirSync, realpathSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { attempt } from '../../util/attempt.ts';
import { sha256 } from '../app/subjects/identity/digest.ts';
import { makeDirectories, removeEmptyDirectories, removeFile } from '../host/directories.ts';
import { isRunning } from '../host/process-stat.ts';
import { writeAtomically } from '../run/store/store.ts';
import { jsonOf, statsOf } from './paths.ts';

/** What a build must know to overwrite the output of earlier ones. */
export interface Exposure {
  /** The files in which they differed from the working tree. */
  readonly changed: readonly string[];
  /** The directories that their overlays covered. It must write for real wherever they did. */
  readonly covered: readonly string[];
}

/** The second is for a home directory that is read-only. */
const directories = (): string[] => [
  resolve(process.env.XDG_STATE_HOME || join(homedir(), '.local/state'), 'hearsay'),
  tmpdir(),
];

export class PendingRebuild {
  readonly #prefix: string;
  /** The records of this process and of those that have ended. */
  readonly #files = new Set<string>();
  readonly #createdDirectories: string[] = [];
  #exposure: Exposure | undefined;

  /** Reads what earlier commands have left for the project of this hearsay.yaml. */
  constructor(suitePath: string) {
    this.#prefix = `rebuild-${sha256(realpathSync(dirname(suitePath))).slice(0, 16)}-`;
    for (const directory of directories())
      for (const name of attempt(() => readdirSync(directory)) ?? []) {
        const file = join(directory, name);
        if (!name.startsWith(this.#prefix) || statsOf(file)?.uid !== process.getuid?.()) continue;
        const { changed = [], covered = [] } = jsonOf(file) ?? {};
        this.#merge({ changed, covered });
        const pid = Number.parseInt(name.slice(this.#prefix.length), 10);
        if (pid === process.pid || !isRunning(pid)) this.#files.add(file);
      }
  }

  /** Undefined if no rebuild is due. */
  get exposure(): Exposure | undefined {
    return this.#exposure;
  }

  /** Call it before the other revision's build starts. */
  add(exposure: Exposure): void {
    this.#merge(exposure);
    directories().some((directory) =>
      attempt(() => {
        const file = join(directory, `${this.#prefix}${process.pid}.json`);
        this.#createdDirectories.push(...makeDirectories(directory));
        writeAtomically(file, JSON.stringify(this.#exposure));
        return this.#files.add(file);
      }),
    );
  }

  clear(): void {
    for (const file of this.#files) removeFile(file);
    removeEmptyDirectories(this.#createdDirectories);
    this.#exposure = undefined;
  }

  #merge(next: Exposure): void {
    const { changed, covered } = this.#exposure ?? next;
    this.#exposure = {
      changed: [...new Set([...changed, ...next.changed])],
      covered: covered.filter((root) => next.covered.includes(root)),
    };
  }
}
