/** Measures and copies members' directories, in the controller or in a helper container that mounts their volumes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Stats } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { environmentFor } from '../../../util/environment.ts';
import { createDirectory, emptyDirectory, removeFile } from '../../host/directories.ts';

export interface DirectorySize {
  /** The space that the files take, without their holes. */
  readonly bytes: number;
  readonly files: number;
}

/** Returns everything but directories, by relative path. It follows no link, and files may vanish meanwhile. */
async function listFiles(root: string, path = '', found = new Map<string, Stats>()): Promise<Map<string, Stats>> {
  const visit = async (file: string): Promise<void> => {
    const stats = await lstat(join(root, file)).catch(() => undefined);
    if (stats?.isDirectory()) await listFiles(root, file, found);
    else if (stats !== undefined) found.set(file, stats);
  };
  const names = await readdir(join(root, path)).catch(() => []);
  await Promise.all(names.map((name) => visit(join(path, name))));
  return found;
}

type Pair = { readonly from: string; readonly to: string };

export const directoryMethods = {
  async measureDirectory(path: string): Promise<DirectorySize> {
    const files = [...(await listFiles(path)).values()];
    const blocksByInode = new Map(files.map(({ ino, blocks }) => [ino, blocks]));
    return { bytes: 512 * [...blocksByInode.values()].reduce((sum, blocks) => sum + blocks, 0), files: files.length };
  },

  /** Counts the files of both, and those that are missing from one or have another size or modification time. */
  async compareDirectories({ from, to }: Pair): Promise<[files: number, differing: number]> {
    const [a, b] = await Promise.all([listFiles(from), listFiles(to)]);
    const paths = new Set([...a, ...b].flatMap(([path, stats]) => (stats.isSocket() ? [] : path)));
    const versionOf = (stats?: Stats): string => `${stats?.size} ${stats?.mtimeMs}`;
    return [paths.size, [...paths].filter((path) => versionOf(a.get(path)) !== versionOf(b.get(path))).length];
  },

  /**
   * Replaces the contents of `to`. Keeps owners, modes, times, links and holes, which Node's own copy does not. Leaves
   * out sockets, at whose paths no process could listen.
   */
  async copyDirectory({ from, to }: Pair): Promise<void> {
    // A member that has not started yet has no directory.
    for (const path of [from, to]) createDirectory(path);
    emptyDirectory(to);
    const options = { ...environmentFor('command'), detached: true };
    const cp = spawn('cp', ['-a', '--sparse=always', `${from}/.`, to], options);
    const [[code], said] = await Promise.all([once(cp, 'close'), text(cp.stderr)]);
    if (code !== 0) throw new Error(said.split('\n')[0] || 'cp was killed');
    for (const [path, stats] of await listFiles(to)) if (stats.isSocket()) removeFile(join(to, path));
  },

  clearDirectory: async (path: string): Promise<void> => emptyDirectory(path),
};

export type DirectoryMethods = typeof directoryMethods;
