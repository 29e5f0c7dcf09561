/** Checks another revision of a repository out, with its submodules, into a scratch directory. */

import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Environment } from '../../util/environment.ts';
import { removeDirectory } from '../host/directories.ts';
import type { Scratch } from '../host/scratch.ts';
import { cloneShared } from './clone.ts';
import { commitOf, type GitPlace, git, listFiles, type Repository, repositoryOf, tryGit } from './git.ts';
import { realPathOf, statsOf, textOf } from './paths.ts';
import { FILE_CLOCK_TICK_MS } from './sources.ts';
import { CHECKOUT_MARKER, type Trees } from './trees.ts';

/** Only reads `source`. */
export async function checkOut(
  commit: string,
  source: Repository,
  scratch: Scratch,
  signal: AbortSignal,
): Promise<Trees> {
  // Compose and Gradle name their products after this directory.
  const old = join(scratch.path, basename(source.cwd) || 'root');
  const clone = { cwd: old, variables: scratch.marker, signal };
  await cloneShared(source, clone);
  // Its files must be newer than the output of a build that has just ended.
  await sleep(FILE_CLOCK_TICK_MS);
  await populate(commit, source, clone);
  writeFileSync(join(old, CHECKOUT_MARKER), source.cwd);
  return { working: source.cwd, old };
}

/** Keeps the change from git, so that a build does not call its version dirty. Never writes through a link. */
export async function editInCheckout(path: string, edit: (text: string) => string): Promise<void> {
  const text = realPathOf(path) === path ? textOf(path) : '';
  if (text === '' || edit(text) === text) return;
  await tryGit({ cwd: dirname(path) }, 'update-index', '--assume-unchanged', '--', basename(path));
  writeFileSync(path, edit(text));
}

async function populate(commit: string, source: Repository, clone: GitPlace): Promise<void> {
  const variables = { ...clone.variables, ...(await matchLfs(source, clone)) };
  await git({ ...clone, variables }, 'checkout', '--quiet', '--detach', '--no-recurse-submodules', commit);
  for (const [path, pinned] of await submodulesOf(commit, clone)) {
    const inner = { ...clone, cwd: join(clone.cwd, path) };
    // The user's copy has the credentials, and usually the commit.
    const copy = await submoduleOf(source, path, clone);
    if (copy !== undefined) {
      await cloneShared(copy, inner);
      if (await hasOrFetches(pinned, inner)) {
        await populate(pinned, copy, inner);
        continue;
      }
      removeDirectory(inner.cwd);
      mkdirSync(inner.cwd);
      await tryGit(clone, 'submodule', 'sync', '--', path);
    } else if ((await tryGit(source, 'ls-files', '--stage', '--', `:(literal)${path}`)).stdout.startsWith(GITLINK)) {
      // The working tree does without it. If the build does not, it reports what it misses.
      continue;
    }
    await tryGit(clone, '-c', 'submodule.active=.', 'submodule', 'update', '--recursive', '--', path);
  }
}

/** The specification of Git LFS limits the size of a pointer. */
const MAX_POINTER_BYTES = 1024;

/**
 * Gives the clone the content of the Git LFS files that the working tree has, and pointers where it has pointers.
 * Resolves to the variables for the checkout.
 */
async function matchLfs(source: Repository, clone: GitPlace): Promise<Environment> {
  const pathOf = (name: string): string => join(source.cwd, name);
  const files = (await listFiles(source, ':(attr:filter=lfs)')).filter((name) => statsOf(pathOf(name))?.isFile());
  if (files.length === 0) return {};
  const pointers = files.filter(
    (name) =>
      statSync(pathOf(name)).size < MAX_POINTER_BYTES &&
      /^(version https:\/\/git-lfs|$)/.test(readFileSync(pathOf(name), 'utf8')),
  );
  if (pointers.length === files.length) return { GIT_LFS_SKIP_SMUDGE: '1' };
  await tryGit(clone, 'config', 'lfs.fetchexclude', pointers.map((name) => `/${name}`).join());
  // `git lfs install --skip-smudge` adds this flag.
  const { stdout: filter } = await tryGit(clone, 'config', 'filter.lfs.process');
  if (filter.includes(' --skip'))
    await git(clone, 'config', '--add', 'filter.lfs.process', filter.replace(' --skip', ''));
  return { GIT_LFS_SKIP_SMUDGE: '0' };
}

/**
 * Finds the repository of a submodule in the working tree, or that which git keeps of one that has been moved or
 * removed.
 */
async function submoduleOf(source: Repository, path: string, clone: GitPlace): Promise<Repository | undefined> {
  if (existsSync(join(source.cwd, path, '.git'))) return repositoryOf(join(source.cwd, path), source.cwd);
  const { stdout } = await tryGit(
    clone,
    'config',
    '-z',
    '--file',
    '.gitmodules',
    '--get-regexp',
    '^submodule\\..*\\.path$',
  );
  const name = stdout
    .split('\0')
    .find((entry) => entry.endsWith(`\n${path}`))
    ?.match(/^submodule\.(.*)\.path\n/)?.[1];
  if (name === undefined) return undefined;
  const cwd = resolve(source.cwd, await git(source, 'rev-parse', '--git-path', `modules/${name}`));
  if (!existsSync(join(cwd, 'HEAD'))) return undefined;
  // Its core.worktree names a directory that may be gone.
  const location = { GIT_DIR: cwd, GIT_WORK_TREE: cwd };
  return { cwd, location, alternates: [], variables: { ...source.variables, ...location } };
}

async function hasOrFetches(commit: string, clone: GitPlace): Promise<boolean> {
  if ((await commitOf(commit, clone)) !== undefined) return true;
  return !(await tryGit(clone, 'fetch', '--quiet', '--no-tags', 'origin', commit)).failed;
}

const GITLINK = '160000';

/** Returns the commit of each submodule, by path. */
async function submodulesOf(commit: string, place: GitPlace): Promise<Map<string, string>> {
  const entries = (await git(place, 'ls-tree', '-r', '-d', '-z', commit)).split('\0');
  return new Map(
    entries.flatMap((entry) => {
      const [, mode, pinned = '', path = ''] = /^(\d+) commit (\w+)\t(.*)$/s.exec(entry) ?? [];
      return mode === GITLINK ? [[path, pinned] as const] : [];
    }),
  );
}
