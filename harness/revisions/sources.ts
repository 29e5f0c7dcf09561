/** The tracked files of the working tree and of another revision's checkout. */
import { appendFileSync, cpSync, existsSync, readlinkSync, utimesSync } from 'node:fs';
import { dirname, extname, join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { digestOfFiles } from '../app/subjects/identity/digest.ts';
import { createNewDirectory, removeDirectory } from '../host/directories.ts';
import { type GitPlace, listFiles, type Repository, repositoryOf, tryGit } from './git.ts';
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

/** Returns the repository, and the submodules that are checked out in it. */
export async function repositoriesOf(place: GitPlace): Promise<GitPlace[]> {
  const paths = (await listFiles(place, '--stage')).flatMap((entry) => /^160000 .*?\t(.*)/s.exec(entry)?.[1] ?? []);
  const all = [place];
  for (const path of paths.map((name) => join(place.cwd, name)).filter((each) => existsSync(join(each, '.git')))) {
    const submodule = await repositoryOf(path, place.cwd);
    if (submodule?.cwd === path) all.push(...(await repositoriesOf(submodule)));
  }
  return all;
}

const isExecutable = (path: string): boolean => ((statsOf(path)?.mode ?? 0) & 0o100) !== 0;

/** Compares what the builds will read. `git diff` would write the index, and see neither filters nor submodules' files. */
export async function compareSources(repository: Repository, trees: Trees): Promise<Sources> {
  const lists = [repository, { cwd: trees.old }].map((place) => listFiles(place, '--recurse-submodules'));
  const names = [...new Set((await Promise.all(lists)).flat())].sort();
  // Some file systems make every file executable.
  const hasModes = (await tryGit(repository, 'config', '--type=bool', 'core.fileMode')).stdout !== 'false';
  const changed: string[] = [];
  for (const name of names) {
    const [old, working] = [join(trees.old, name), join(trees.working, name)];
    const [before, after] = await Promise.all([old, working].map(contentOf));
    const hasOtherMode = hasModes && before !== undefined && isExecutable(old) !== isExecutable(working);
    if (before !== after || hasOtherMode) changed.push(name);
  }
  return { trees, names, changed };
}

/** Gives a checkout the working tree's sources. An untracked file keeps its time, since it may be a build's output. */
export async function copyChanges(repository: Repository, trees: Trees): Promise<void> {
  const { changed } = await compareSources(repository, trees);
  await sleep(FILE_CLOCK_TICK_MS);
  const untracked = (await repositoriesOf(repository)).map(async (each) =>
    (await listFiles(each, '--others', '--exclude-standard')).map((name) =>
      relative(trees.working, join(each.cwd, name)),
    ),
  );
  for (const name of [...changed, ...(await Promise.all(untracked)).flat()]) {
    const [from, to] = [join(trees.working, name), join(trees.old, name)];
    if (realPathOf(dirname(to)) !== dirname(to)) continue;
    if (statsOf(to) !== undefined) removeDirectory(to);
    if (statsOf(from)?.isDirectory() === false)
      cpSync(from, to, { verbatimSymlinks: true, preserveTimestamps: !changed.includes(name) });
  }
  // A build may ask git for its files.
  const tracked = new Set([...(await listFiles(repository)), ...(await listFiles({ cwd: trees.old }))]);
  // Git would otherwise find some of the objects in the user's repository, and renew their times there.
  const objects = createNewDirectory(join(trees.old, '.git/own-objects'));
  appendFileSync(join(trees.old, '.git/objects/info/alternates'), '../own-objects\n');
  await tryGit(
    { cwd: trees.old, variables: { GIT_OBJECT_DIRECTORY: objects } },
    'update-index',
    '--add',
    '--remove',
    '--replace',
    '--',
    ...changed.filter((name) => tracked.has(name)),
  );
}

const SOURCE_CODE = /\.([ch](pp|xx)?|cc|hh|s|rs|go|zig|java|kt|scala|cs|swift|erl|exs?|hs|ml|pyx?|[cm]?[jt]sx?)$/i;

export const isSourceCode = (name: string): boolean => SOURCE_CODE.test(name);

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
    if (renewed.has(name) || isSourceCode(name) || incomplete.has(kindOf(name))) continue;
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
