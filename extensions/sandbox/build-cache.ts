/** Caches slow-to-build programs in the user's cache directory, and limits its size. */
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join, relative, sep } from 'node:path';
import { threadId } from 'node:worker_threads';
import { adoptDirectory, removeDirectory, removeFile } from '../../harness/host/directories.ts';
import { Scratch } from '../../harness/host/scratch.ts';

/** Room for some 25 builds of the size of Alertmanager. */
const MAX_CACHE_BYTES = 2 * 2 ** 30;
/** An entry that was used more recently may belong to a build in progress, and is never evicted. */
const IN_USE_MS = 3_600_000;
/** Entries are named by a SHA-256 hash. Anything else in the directory is not ours to evict. */
const ENTRY = /^[0-9a-f]{64}\b/;

let temporaryCache: string | undefined;

/** Creates the cache directory. If it is not writable, a temporary one stands in until the process exits. */
export function cacheDirectory(): string {
  const directory = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'hearsay');
  try {
    mkdirSync(directory, { recursive: true });
    accessSync(directory, constants.W_OK);
    return realpathSync(directory);
  } catch {
    temporaryCache ??= new Scratch().removeOnExit().path;
    return temporaryCache;
  }
}

/** A name beside `path` that no other thread or process uses. */
export const temporaryName = (path: string): string => `${path}.${process.pid}.${threadId}`;

/** Removes an entry of the cache, or a part of one. */
export function removeEntry(path: string): void {
  const directory = cacheDirectory();
  const [name = ''] = relative(directory, path).split(sep);
  if (ENTRY.test(name) && lstatSync(join(directory, name), { throwIfNoEntry: false })?.isDirectory())
    adoptDirectory(join(directory, name));
  else if (ENTRY.test(name)) removeFile(path);
  removeDirectory(path);
}

/** Records the use of an entry, which postpones its eviction. Returns whether the entry exists. */
export function markUsed(entry: string): boolean {
  try {
    utimesSync(entry, new Date(), new Date());
    return true;
  } catch {
    return existsSync(entry);
  }
}

/** Returns the cached module for `hash`, which must cover all build inputs, and builds it on a miss. */
export function cachedBuild(hash: string, build: () => Uint8Array): Uint8Array {
  const path = join(cacheDirectory(), `${hash}.wasm`);
  if (markUsed(path)) return readFileSync(path);
  const built = build();
  // Write to a temporary file and rename it, because another thread may read the cache concurrently.
  const tempPath = temporaryName(path);
  try {
    writeFileSync(tempPath, built);
    renameSync(tempPath, path);
  } catch {
    // If the cache is full, the program is rebuilt next time.
    removeFile(tempPath);
  }
  trimCache();
  return built;
}

/** Evicts the least recently used entries until the cache has at most `maxBytes`. */
export function trimCache(maxBytes = MAX_CACHE_BYTES): void {
  const directory = cacheDirectory();
  try {
    const entries = readdirSync(directory)
      .filter((name) => ENTRY.test(name))
      .map((name) => join(directory, name))
      .map((path) => ({ path, usedMs: lstatSync(path).mtimeMs }))
      .sort((a, b) => b.usedMs - a.usedMs);
    let bytes = 0;
    for (const { path, usedMs } of entries) {
      bytes += sizeOf(path);
      if (bytes <= maxBytes || Date.now() - usedMs < IN_USE_MS) continue;
      // Rename first, so that an interrupted eviction leaves no partial entry.
      renameSync(path, temporaryName(path));
      removeEntry(temporaryName(path));
    }
  } catch {
    // Another process has changed the cache meanwhile. The next build trims it.
  }
}

/** Does not follow symbolic links, which lead to users' sources. */
function sizeOf(path: string): number {
  const stats = lstatSync(path);
  return stats.isDirectory() ? readdirSync(path).reduce((sum, name) => sum + sizeOf(join(path, name)), 0) : stats.size;
}
