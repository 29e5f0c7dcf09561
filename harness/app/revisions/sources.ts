/** The tracked files of the working tree and of another revision's checkout. */
import { cpSync, readlinkSync, utimesSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { removeDirectory } from '../../host/directories.ts';
import { digestOfFiles } from '../subjects/identity/digest.ts';
import { listFiles, type Repository, tryGit } from './git.ts';
import { realPathOf, statsOf } from './paths.ts';
import type { Trees } from './trees.ts';

/** Longer than a tick of the clock that file times come from. The make of macOS compares whole seconds. */
export const FILE_CLOCK_TICK_MS = process.platform === 'darwin' ? 1000 : 20;

/** Names are relative to the roots. */
export interface Sources {
  readonly trees: Trees;
  /** What either tree tracks, with its submodules. */
  readonly names: readonly string[];
  readonly changed: readonly string[];
}

/** Compares what the builds will read. `git diff` would write the index, and see neither filters nor submodules' files. */
export async function compareSources(repository: Repository, trees: Trees): Promise<Sources> {
  const lists = [repository, { cwd: trees.old }].map((place) => listFiles(place, '--recurse-submodules'));
  const names = [...new Set((await Promise.all(lists)).flat())].sort();
  const changed: string[] = [];
  for (const name of names) {
    const [old, working] = await Promise.all([trees.old, trees.working].map((root) => contentOf(join(root, name))));
    if (old !== working) changed.push(name);
  }
  return { trees, names, changed };
}

/** Without these, the copy would leave output with other settings than the user's in caches and tags. */
const LOCAL_SETTINGS = /\.env(\.[\w.]+)?$/;

/** Gives a checkout the working tree's sources. An untracked file keeps its time, since it may be a build's output. */
export async function copyChanges(repository: Repository, trees: Trees): Promise<void> {
  const { changed } = await compareSources(repository, trees);
  await sleep(FILE_CLOCK_TICK_MS);
  const others = (...flags: string[]) => listFiles(repository, '--others', '--exclude-standard', ...flags);
  const settings = (await others('--ignored', '--directory')).filter((name) => LOCAL_SETTINGS.test(name));
  for (const name of [...changed, ...(await others()), ...settings]) {
    const [from, to] = [join(trees.working, name), join(trees.old, name)];
    if (realPathOf(dirname(to)) !== dirname(to)) continue;
    if (statsOf(to) !== undefined) removeDirectory(to);
    if (statsOf(from)?.isDirectory() === false)
      cpSync(from, to, { verbatimSymlinks: true, preserveTimestamps: !changed.includes(name) });
  }
  // A build may ask git for its files.
  const tracked = new Set([...(await listFiles(repository)), ...(await listFiles({ cwd: trees.old }))]);
  await tryGit(
    { cwd: trees.old },
    'update-index',
    '--add',
    '--remove',
    '--replace',
    '--',
    ...changed.filter((name) => tracked.has(name)),
  );
}

const SOURCE_CODE = /\.([ch](pp|xx)?|cc|hh|s|rs|go|zig|java|kt|scala|cs|swift|erl|exs?|hs|ml|pyx?|[cm]?[jt]sx?)$/i;

/**
 * Gives unchanged files the working tree's times, as `git checkout` would leave them. A rule such as
 * `~/.config/app.env: env.example` then does not overwrite what the user has edited. Source code keeps its new time,
 * because many rules list neither their headers nor their flags. So do files like one that this checkout lacks, because
 * a rule with a wildcard does not notice a missing file.
 */
export function keepTimes({ trees, names, changed }: Sources, alsoChanged: readonly string[]): void {
  const renewed = new Set([...changed, ...alsoChanged]);
  const kindOf = (name: string): string => extname(name) || name.replace(/\/[^/]*$/, '/');
  const incomplete = new Set([...renewed].filter((name) => statsOf(join(trees.old, name)) === undefined).map(kindOf));
  for (const name of names) {
    if (renewed.has(name) || SOURCE_CODE.test(name) || incomplete.has(kindOf(name))) continue;
    const [stats, path] = [statsOf(join(trees.working, name)), join(trees.old, name)];
    if (stats?.isFile() && realPathOf(path) === path && statsOf(path)?.isFile())
      utimesSync(path, stats.atime, Math.floor(stats.mtimeMs) / 1000);
  }
}

export async function contentOf(path: string): Promise<string | undefined> {
  const stats = statsOf(path);
  if (stats?.isSymbolicLink()) return readlinkSync(path);
  return stats?.isFile() ? digestOfFiles([path]).catch(() => undefined) : undefined;
}
