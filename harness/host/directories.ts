/**
 * Creates and removes directories, and knows which are hearsay's. Nothing else removes recursively (biome.json), and
 * this module refuses to do so outside a directory that it has created or adopted.
 */

import { chmodSync, lstatSync, mkdirSync, readdirSync, realpathSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { InvariantError } from '../../util/errors.ts';
import { singleQuote } from '../../util/shell-quote.ts';

/** This thread's directories, by real path. The identity tells one from a later directory of the same name. */
const own = new Map<string, string>();

function identityOf(path: string): string | undefined {
  const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
  return stats && `${stats.dev} ${stats.ino}`;
}

function exists(path: string): boolean {
  // lstat, because a dangling symlink also blocks creating anything at its path.
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

/**
 * Creates a directory and its missing parents. Returns those it created, outermost first, excluding any that another
 * process created concurrently. On error, rolls back and rethrows. Avoids Node's recursive mkdir, which never returns
 * if the file system reports ENOENT for a directory whose parent exists, as /proc does.
 */
export function makeDirectories(absolute: string): string[] {
  const missing: string[] = [];
  for (let path = absolute; !exists(path); path = dirname(path)) missing.unshift(path);
  const created: string[] = [];
  try {
    for (const path of missing) if (makeDirectory(path)) created.push(path);
  } catch (error) {
    removeEmptyDirectories(created);
    throw error;
  }
  return created;
}

/** Creates a directory. Returns false if another process created it first. */
function makeDirectory(path: string): boolean {
  try {
    mkdirSync(path);
    return true;
  } catch (error) {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return false;
    throw error;
  }
}

/** Removes directories that `makeDirectories` created, innermost first, stopping at the first that is not empty. */
export function removeEmptyDirectories(created: readonly string[]): void {
  for (const dir of [...created].reverse()) {
    try {
      rmdirSync(dir);
    } catch {
      return;
    }
  }
}

/** Resolves the links in the parent only: removing a link does not touch its target. */
const locate = (path: string): string => join(realpathSync(dirname(resolve(path))), basename(resolve(path)));

/**
 * Whether an existing path is one of hearsay's directories, or lies in one. A link that leads out of it does not count.
 */
export function isOwn(path: string): boolean {
  for (let dir = locate(path); dir !== dirname(dir); dir = dirname(dir))
    if (own.has(dir) && own.get(dir) === identityOf(dir)) return true;
  return false;
}

/** Creates a directory and its parents, if they are missing. Only if the directory was missing is it hearsay's. */
export function createDirectory(path: string): void {
  if (makeDirectories(resolve(path)).includes(resolve(path)) && !isOwn(path)) adoptDirectory(path);
}

/** Creates a private directory. Throws if the name is taken. */
export function createNewDirectory(path: string): string {
  mkdirSync(path, { mode: 0o700 });
  if (!isOwn(path)) adoptDirectory(path);
  return path;
}

/**
 * Declares an existing directory hearsay's. The caller has the evidence: it is empty, or has the record or name of an
 * earlier hearsay.
 */
export function adoptDirectory(path: string): void {
  const real = realpathSync(path);
  own.set(real, identityOf(real) ?? '');
}

function checkOwn(path: string): void {
  if (!isOwn(path)) throw new InvariantError(`refusing to remove ${path}, which hearsay did not create`);
}

const MAX_REMOVE_ATTEMPTS = 20;
const RETRY_MS = 50;

/** Removes a directory with its contents, or a file in one of hearsay's directories. It may be missing. */
export function removeDirectory(path: string): void {
  if (!exists(path)) return;
  checkOwn(path);
  const real = locate(path);
  for (let attempt = 1; exists(real); attempt++) {
    try {
      rmSync(real, { recursive: true, force: true });
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (attempt >= MAX_REMOVE_ATTEMPTS) throw error;
      // Processes that are starting or dying may still write into it.
      if (code === 'ENOTEMPTY') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
      else if (code === 'EACCES') makeWritable(real);
      else throw error;
    }
  }
  own.delete(real);
}

/** Removes a directory's contents only, because it may be a mount point in some namespace. It may be missing. */
export function emptyDirectory(path: string): void {
  if (exists(path)) for (const name of readdirSync(path)) removeDirectory(join(path, name));
}

/** Builds leave read-only directories, such as Go's module cache. */
function makeWritable(path: string): void {
  if (!lstatSync(path).isDirectory()) return;
  chmodSync(path, 0o700);
  for (const name of readdirSync(path)) makeWritable(join(path, name));
}

/**
 * Returns a shell command that removes `name` in one of hearsay's directories, for a process in another mount
 * namespace.
 */
export function removalCommand(directory: string, name: string): string {
  checkOwn(directory);
  return `rm -rf ${singleQuote(join(directory, basename(name)))}`;
}

/** Removes a file or a link, which may be missing. Throws for a directory. */
export function removeFile(path: string): void {
  rmSync(path, { force: true });
}
