/** Checks out another revision of a repository, without touching its working tree. */
import { existsSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { environmentOf } from '../../host/environment.ts';
import { UnavailableError } from '../../model/errors.ts';
import type { Cleanup } from './cleanup.ts';

export const tryGit = (cwd: string, ...args: string[]) =>
  execa('git', args, { cwd, reject: false, stdin: 'ignore', ...environmentOf() });

export async function git(cwd: string, ...args: string[]): Promise<string> {
  const { failed, stdout, stderr, shortMessage } = await tryGit(cwd, ...args);
  if (!failed) return stdout;
  throw new UnavailableError(`git ${args[0]} failed: ${stderr || shortMessage}`, cwd, 'check the repository');
}

/** Resolves to undefined if the repository at `cwd` lacks the revision. */
export async function commitOf(revision: string, cwd: string): Promise<string | undefined> {
  const { failed, stdout } = await tryGit(
    cwd,
    'rev-parse',
    '--quiet',
    '--verify',
    '--end-of-options',
    `${revision}^{commit}`,
  );
  return failed ? undefined : stdout;
}

/** Checks `commit` out into the new directory `target`, with its submodules. Returns the directory there that corresponds to `cwd`. */
export async function checkOut(commit: string, cwd: string, target: string, cleanup: Cleanup): Promise<string> {
  await addWorktree(commit, await git(cwd, 'rev-parse', '--show-toplevel'), target, cleanup);
  return resolve(target, await git(cwd, 'rev-parse', '--show-prefix'));
}

async function addWorktree(commit: string, repository: string, target: string, cleanup: Cleanup): Promise<void> {
  await git(repository, 'worktree', 'add', '--quiet', '--detach', target, commit);
  const record = await git(target, 'rev-parse', '--absolute-git-dir');
  cleanup.add({
    name: `the worktree ${target}`,
    async remove() {
      await tryGit(repository, 'worktree', 'remove', '--force', target);
      // Git refuses a worktree that the build has damaged.
      for (const path of [record, target]) rmSync(path, { recursive: true, force: true });
    },
    exists: () => [record, target].some(existsSync),
  });
  const current = await submodulesOf('HEAD', repository);
  for (const [path, pinned] of await submodulesOf(commit, repository)) {
    const submodule = join(repository, path);
    // The working tree's copy has the credentials, and usually the commit. Without a submodule, the build reports what it misses.
    if (existsSync(join(submodule, '.git')) && (await hasOrFetches(pinned, submodule)))
      await addWorktree(pinned, submodule, join(target, path), cleanup);
    else if (existsSync(join(submodule, '.git')) || !current.has(path))
      await tryGit(target, '-c', 'submodule.active=.', 'submodule', 'update', '--recursive', '--', path);
  }
}

async function hasOrFetches(commit: string, repository: string): Promise<boolean> {
  if ((await commitOf(commit, repository)) !== undefined) return true;
  return !(await tryGit(repository, 'fetch', '--quiet', '--no-tags', 'origin', commit)).failed;
}

/** Returns the commit of each submodule, by path. */
async function submodulesOf(commit: string, repository: string): Promise<Map<string, string>> {
  const entries = (await git(repository, 'ls-tree', '-r', '-d', '-z', commit)).split('\0');
  return new Map(
    entries.flatMap((entry) => {
      const [, pinned, path] = /^160000 commit (\w+)\t(.*)$/s.exec(entry) ?? [];
      return path === undefined || pinned === undefined ? [] : [[path, pinned] as const];
    }),
  );
}
