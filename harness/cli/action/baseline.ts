/** Resolves the input `baseline` to a commit. */
import { readFileSync } from 'node:fs';
import { UserError } from '../../../util/errors.ts';
import { commitOf, type Repository, repositoryOf, tryGit } from '../../revisions/git.ts';
import { previousRelease, tagOfJob } from '../../revisions/previous-release.ts';
import type { Environment } from './inputs.ts';

interface GitHubEvent {
  readonly merge_group?: { readonly base_sha: string };
  readonly pull_request?: Readonly<Record<'base' | 'head', { sha: string; ref: string }> & { commits: number }>;
}

async function baseOfEvent({ GITHUB_EVENT_PATH: path, GITHUB_SHA }: Environment, repository: Repository) {
  const { merge_group: group, pull_request: request }: GitHubEvent = path ? JSON.parse(readFileSync(path, 'utf8')) : {};
  if (request === undefined) return group?.base_sha ?? 'HEAD^1';
  const [head, merged] = [await commitOf('HEAD', repository), await commitOf('HEAD^2', repository)];
  // GitHub's merge commit has the base as its first parent. The event's `base.sha` can be older.
  const isMerge = head === GITHUB_SHA || merged === request.head.sha;
  if (head === request.head.sha ? request.commits === 1 : isMerge) return 'HEAD^1';
  const base = (await commitOf(`refs/remotes/origin/${request.base.ref}`, repository)) ?? request.base.sha;
  return (await tryGit(repository, 'merge-base', 'HEAD', base)).stdout || `the merge base with ${request.base.ref}`;
}

type Warn = (text: string) => void;

/**
 * Resolves to the previous release, if the job is to compare with that. A shallow checkout is enough for every other
 * push, so it does not fail that of a tag.
 */
export async function baseOfTag(environment: Environment, warn?: Warn): Promise<string | undefined> {
  const tag = tagOfJob(environment);
  const repository = await repositoryOf('.');
  if (environment.BASELINE !== 'auto' || tag === undefined || repository === undefined) return undefined;
  try {
    const release = await previousRelease(tag, repository);
    if (release.type === 'found') return release.commit;
    if (release.type === 'none-fits') warn?.(`${release.notCompared}; the baseline is the previous commit`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    warn?.(`not compared with a release: the baseline is the previous commit, because ${error.message}`);
  }
  return undefined;
}

export async function baselineCommit(environment: Environment, warn?: Warn): Promise<string | undefined> {
  const { BASELINE: given } = environment;
  if (!given) return undefined;
  const repository = await repositoryOf('.');
  const revision =
    given === 'auto' && repository !== undefined
      ? ((await baseOfTag(environment, warn)) ?? (await baseOfEvent(environment, repository)))
      : given;
  const commit = await commitOf(revision, repository);
  if (commit !== undefined) return commit;
  throw new UserError('the baseline is not in the checkout', revision, 'set fetch-depth: 0 in actions/checkout');
}
