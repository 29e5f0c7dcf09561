/** Runs git in a repository that was found once, whatever hearsay's own environment says. */

import { existsSync, realpathSync, statSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { execa } from 'execa';
import { type Environment, environmentFor } from '../../util/environment.ts';
import { UnavailableError } from '../../util/errors.ts';
import { singleQuote } from '../../util/shell-quote.ts';
import { isInside } from './trees.ts';

export interface GitPlace {
  readonly cwd: string;
  readonly variables?: Environment;
  readonly signal?: AbortSignal;
}

/** A repository of the user's, which is only read. `cwd` is the root of its working tree. */
export interface Repository extends GitPlace {
  /** GIT_DIR and GIT_WORK_TREE, if git does not find the repository without them. */
  readonly location: Environment;
  /** Further directories with its objects, such as those of a push that is not accepted yet. */
  readonly alternates: readonly string[];
}

/** Hooks, also those of a global `core.hooksPath`, are meant for what the user does. */
const NO_HOOKS = ['-c', 'core.hooksPath=/dev/null', '-c', 'core.fsmonitor='];

export const tryGit = ({ cwd, variables, signal }: GitPlace, ...args: string[]) =>
  execa('git', [...NO_HOOKS, ...args], {
    cwd,
    reject: false,
    stdin: 'ignore',
    maxBuffer: 2 ** 28,
    ...(signal && { cancelSignal: signal }),
    ...environmentFor('git', variables),
  });

export async function git(place: GitPlace, ...args: string[]): Promise<string> {
  const { failed, stdout, stderr, shortMessage } = await tryGit(place, ...args);
  if (!failed) return stdout;
  throw new UnavailableError(`git ${args[0]} failed: ${stderr || shortMessage}`, place.cwd, 'check the repository');
}

export const listFiles = async (place: GitPlace, ...args: string[]): Promise<string[]> =>
  (await git(place, 'ls-files', '-z', ...args)).split('\0').filter(Boolean);

/**
 * Git refuses another user's repository, because its settings can run commands (git-config(1), safe.directory). Returns
 * the variables that allow the repository around `directory`, if it belongs to `owner`.
 */
function trusting(owner: number, directory: string): Environment {
  const gitDir = join(directory, '.git');
  if (!existsSync(gitDir)) return dirname(directory) === directory ? {} : trusting(owner, dirname(directory));
  if (owner === process.getuid?.() || [directory, gitDir].some((path) => statSync(path).uid !== owner)) return {};
  const setting = singleQuote(`safe.directory=${directory}`);
  return { GIT_CONFIG_PARAMETERS: `${process.env.GIT_CONFIG_PARAMETERS ?? ''} ${setting}`.trim() };
}

async function locate(place: GitPlace) {
  const { failed, stdout } = await tryGit(place, 'rev-parse', '--absolute-git-dir', '--show-toplevel');
  const [gitDir = '', root = ''] = failed ? [] : stdout.split('\n');
  return root === '' ? undefined : { gitDir, root };
}

/**
 * Finds the repository whose working tree has `directory`. In a hook, GIT_DIR says nothing about other directories, so
 * it counts only for a working tree without a `.git`. hearsay runs the commands of the file `trusted` anyway, so it
 * also reads a repository of that file's owner.
 */
export async function repositoryOf(directory: string, trusted = ''): Promise<Repository | undefined> {
  const { GIT_DIR, GIT_WORK_TREE, GIT_OBJECT_DIRECTORY = '', GIT_ALTERNATE_OBJECT_DIRECTORIES = '' } = process.env;
  const trust = existsSync(trusted) ? trusting(statSync(trusted).uid, realpathSync(directory)) : {};
  const found = await locate({ cwd: directory, variables: trust });
  const named = GIT_DIR ? await locate({ cwd: '.', variables: { GIT_DIR, GIT_WORK_TREE } }) : undefined;
  const isNamed =
    named !== undefined &&
    isInside(realpathSync(directory), named.root) &&
    (found === undefined || (!!GIT_WORK_TREE && named.gitDir !== found.gitDir && !isInside(found.root, named.root)));
  const cwd = (isNamed ? named : found)?.root;
  if (cwd === undefined) return undefined;
  const location = isNamed ? { GIT_DIR: named.gitDir, GIT_WORK_TREE: cwd } : {};
  const alternates = [GIT_OBJECT_DIRECTORY, ...GIT_ALTERNATE_OBJECT_DIRECTORIES.split(delimiter)]
    .filter((path) => path !== '' && existsSync(path))
    .map((path) => resolve(path));
  // A partial clone would store what it fetches on demand.
  const reading = { GIT_ALTERNATE_OBJECT_DIRECTORIES: alternates.join(delimiter), GIT_NO_LAZY_FETCH: '1' };
  return { cwd, location, alternates, variables: { ...location, ...reading, ...trust } };
}

/** Resolves to undefined if there is no repository, or it lacks the revision. */
export async function commitOf(revision: string, place: GitPlace | undefined): Promise<string | undefined> {
  if (place === undefined) return undefined;
  const args = ['--quiet', '--verify', '--end-of-options', `${revision}^{commit}`];
  const { failed, stdout } = await tryGit(place, 'rev-parse', ...args);
  return failed ? undefined : stdout;
}
