/** Finds the release that users upgrade from, among a repository's tags. */
import { dirname } from 'node:path';
import type { Environment } from '../../util/environment.ts';
import { UserError } from '../../util/errors.ts';
import { commitOf, type GitPlace, git, repositoryOf, tryGit } from './git.ts';
import { compareTags, hasSamePattern, isReleaseBefore, parseTag, type ReleaseTag } from './release-tags.ts';

export type PreviousRelease =
  | { readonly type: 'found'; readonly tag: string; readonly commit: string }
  /** There is no earlier tag. */
  | { readonly type: 'first' }
  | { readonly type: 'none-fits'; readonly notCompared: string };

const isShallow = async (repository: GitPlace): Promise<boolean> =>
  (await git(repository, 'rev-parse', '--is-shallow-repository')) === 'true';

async function tagsWith(repository: GitPlace, ...filters: string[]): Promise<string[]> {
  const names = await git(repository, 'for-each-ref', '--format=%(refname:strip=2)', ...filters, 'refs/tags');
  return names.split('\n').filter(Boolean);
}

/**
 * The highest lower release need not be an ancestor, since patch releases are often tagged on a maintenance branch. A
 * tag that does not exist yet stands for HEAD. Rejects with a UserError in a shallow clone, where any release would
 * seem to be the first.
 */
export async function previousRelease(tag: string, repository: GitPlace): Promise<PreviousRelease> {
  const current = parseTag(tag);
  if (current !== undefined && (await isShallow(repository)))
    throw new UserError(
      'a shallow clone may lack the previous release',
      tag,
      'run git fetch --unshallow --tags, or set fetch-depth: 0 in actions/checkout',
    );
  const own = (await commitOf(`refs/tags/${tag}`, repository)) ?? 'HEAD';
  const earlier = await tagsWith(repository, `--no-contains=${own}`);
  if (earlier.length === 0) return { type: 'first' };
  const candidates = earlier.flatMap((name) => parseTag(name) ?? []).sort(compareTags);
  const previous = current && (await choose(current, candidates, own, repository));
  if (previous === undefined)
    return { type: 'none-fits', notCompared: `not compared with a release: no earlier tag fits ${tag}` };
  return { type: 'found', tag: previous, commit: await git(repository, 'rev-parse', `refs/tags/${previous}^{commit}`) };
}

/** The numbers of a name without a dotted version may be in any order, as in a date, so there the history decides. */
async function choose(
  current: ReleaseTag,
  candidates: readonly ReleaseTag[],
  own: string,
  repository: GitPlace,
): Promise<string | undefined> {
  const highest = candidates.findLast((each) => isReleaseBefore(each, current))?.tag;
  if (current.isDotted && (highest !== undefined || current.kind === 'final')) return highest;
  const since = highest === undefined ? [] : [`--contains=refs/tags/${highest}`];
  const ancestors = new Set(await tagsWith(repository, `--merged=${own}`, ...since));
  let latest: string | undefined;
  // Each step moves to the highest tag among the descendants of the last, so a series in order needs one.
  for (let later = candidates.filter((each) => hasSamePattern(each, current) && ancestors.has(each.tag)); ;) {
    const next = later.pop()?.tag;
    if (next === undefined) return latest ?? highest;
    latest = next;
    const descendants = new Set(await tagsWith(repository, `--contains=refs/tags/${next}`));
    const beside = new Set(await tagsWith(repository, `--merged=refs/tags/${next}`));
    later = later.filter(({ tag }) => descendants.has(tag) && !beside.has(tag));
  }
}

/** The tag that a job of GitHub Actions or GitLab runs for. */
export const tagOfJob = ({ GITHUB_REF = '', CI_COMMIT_TAG }: Environment): string | undefined =>
  /^refs\/tags\/(.+)/.exec(GITHUB_REF)?.[1] ?? (CI_COMMIT_TAG || undefined);

/** For a test of the file `suitePath` without `--against`: resolves to what its result must say if it tests a release. */
export async function uncomparedRelease(suitePath: string): Promise<string | undefined> {
  const repository = await repositoryOf(dirname(suitePath), suitePath);
  if (repository === undefined) return undefined;
  const pushed = tagOfJob(process.env);
  const general = pushed && `not compared with a release before ${pushed}`;
  if (await isShallow(repository)) return general;
  const tags = pushed === undefined ? (await tryGit(repository, 'tag', '--points-at', 'HEAD')).stdout : pushed;
  const found = await Promise.all((tags.match(/.+/g) ?? []).map((tag) => previousRelease(tag, repository)));
  if (found.some(({ type }) => type === 'found')) return general;
  return found.find((each) => each.type === 'none-fits')?.notCompared;
}
