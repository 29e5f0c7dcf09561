/** Measures the space that a member's files take up, as `du -x` does. */
import { lstatSync, readdirSync, type Stats } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { withTimeout } from '../common/timeout.ts';

const BLOCK_BYTES = 512;
/** A directory with more files is walked less often than it is asked for. */
const FILES_PER_SECOND = 250;
const MAX_FILES = 20_000;
const FILES_PER_TURN = 50;
/** A sample waits this long for a walk. The result of a longer one goes to the next sample. */
const WAIT_MS = 100;

interface FileSystem {
  lstat(path: string): Promise<Stats>;
  readdir(path: string): Promise<string[]>;
}

const BLOCKING: FileSystem = { lstat: async (path) => lstatSync(path), readdir: async (path) => readdirSync(path) };

/**
 * Returns a function that resolves to the bytes below `directories`, or to undefined if there is no new result. With
 * `mayHang` it uses the thread pool, which costs several times as much.
 */
export function diskReader(directories: readonly string[], mayHang = false): () => Promise<number | undefined> {
  let walk: Promise<{ readonly bytes: number | undefined }> | undefined;
  let nextAtMs = 0;
  const start = async () => {
    const [startedAtMs, seen] = [performance.now(), new Set<string>()];
    const bytes = await sizeOfAll(mayHang ? { lstat, readdir } : BLOCKING, directories, seen).catch(() => undefined);
    nextAtMs = seen.size > MAX_FILES ? Number.POSITIVE_INFINITY : startedAtMs + (1000 * seen.size) / FILES_PER_SECOND;
    return { bytes };
  };
  return async () => {
    if (walk === undefined && performance.now() < nextAtMs) return undefined;
    walk ??= start();
    const result = await withTimeout(walk, WAIT_MS, undefined);
    if (result !== undefined) walk = undefined;
    return result?.bytes;
  };
}

/** Skips what is not a directory here. Rejects if one cannot be read in full, since a part would pass for the whole. */
async function sizeOfAll(fs: FileSystem, directories: readonly string[], seen: Set<string>) {
  let bytes: number | undefined;
  for (const directory of directories) {
    const stats = await fs.lstat(directory).catch(() => undefined);
    if (stats?.isDirectory()) bytes = (bytes ?? 0) + (await sizeOf(fs, directory, stats, seen));
  }
  return bytes;
}

async function sizeOf(fs: FileSystem, path: string, stats: Stats, seen: Set<string>): Promise<number> {
  // Snapshots are often hard links.
  const id = `${stats.dev} ${stats.ino}`;
  if (seen.has(id)) return 0;
  if (seen.add(id).size > MAX_FILES) throw new Error('too many files');
  if (seen.size % FILES_PER_TURN === 0) await nextTurn();
  let bytes = stats.blocks * BLOCK_BYTES;
  if (!stats.isDirectory()) return bytes;
  for (const name of (await fs.readdir(path).catch(ignoreRemoved)) ?? []) {
    const entry = await fs.lstat(`${path}/${name}`).catch(ignoreRemoved);
    const isMountPoint = entry?.isDirectory() && entry.dev !== stats.dev;
    if (entry !== undefined && !isMountPoint) bytes += await sizeOf(fs, `${path}/${name}`, entry, seen);
  }
  return bytes;
}

function ignoreRemoved(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

/**
 * Returns a container's writable volumes, below its `root`, and its writable layer, below `hostRoot`. `mountinfo` is
 * the text of /proc/PID/mountinfo. The volume that holds `except` is left out.
 */
export function writableDirectories(mountinfo: string, root: string, hostRoot: string, except = ''): string[] {
  const decode = (path: string): string =>
    path.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
  return mountinfo.split('\n').flatMap((line) => {
    const [path = '', options] = line.split(' ').slice(4).map(decode);
    if (!options?.startsWith('rw') || /^\/(proc|sys|dev)(\/|$)/.test(path) || except.startsWith(`${path}/`)) return [];
    if (path !== '/') return [root + path];
    const layer = /,upperdir=([^,]+)/.exec(line)?.[1];
    return layer === undefined ? [] : [hostRoot + decode(layer)];
  });
}
