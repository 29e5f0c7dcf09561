import { realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { Revision } from '../../../../domain/model/recorded/build.ts';
import { findProgram } from '../../../clusters/requirements.ts';
import { commitOf, type Repository, repositoryOf, tryGit } from '../../../revisions/git.ts';
import { isInside, treesAround } from '../../../revisions/trees.ts';
import { isDirectory } from '../../execution/files.ts';
import { sha256 } from './digest.ts';

/**
 * Returns the revision of the git repository that has `path`, if there is one. An installed package is not its
 * project's code.
 */
export async function revisionAt(path: string): Promise<Revision | undefined> {
  if (path.includes('/node_modules/')) return undefined;
  const repository = await repositoryOf(isDirectory(path) ? path : dirname(path));
  return repository && isInstalledIn(repository, path) ? undefined : revisionOf(repository);
}

/** pyenv, nvm and Homebrew install programs in their own repositories, and put them on the PATH. */
function isInstalledIn({ cwd }: Repository, path: string): boolean {
  if (isInside(process.cwd(), cwd) || treesAround(cwd) !== undefined) return false;
  const found = findProgram(process.env, basename(path));
  return found !== undefined && [found, realpathSync(found)].includes(path);
}

export async function revisionOf(repository: Repository | undefined): Promise<Revision | undefined> {
  const commit = await commitOf('HEAD', repository);
  if (repository === undefined || commit === undefined) return undefined;
  // Only the commit's own build writes to its checkout, as when `npm install` rewrites the lock file.
  if (treesAround(repository.cwd) !== undefined) return { commit };
  // Unlike `git diff`, this never writes the index, which would then belong to root under sudo.
  const flags = ['--patch', '--full-index', '--ignore-submodules=untracked', '--submodule=diff'];
  const { failed, stdout: patch } = await tryGit(repository, 'diff-index', ...flags, commit);
  // The digest is that of git's output, which ends in a newline.
  return failed ? undefined : { commit, ...(patch !== '' && { changes: sha256(`${patch}\n`) }) };
}
