/** Finds the release that users upgrade from, among a repository's tags. */
import { UserError } from '../../model/errors.ts';
import { commitOf, type GitPlace, git } from './git.ts';

/** A prefix, a version with at least two numbers, a suffix, and SemVer's build metadata. */
const VERSION_TAG = /^(.*?)v?(\d+(?:\.\d+)+)([^+]*)(?:\+.*)?$/;
/** Any suffix but Maven's names for a final release marks a pre-release. */
const FINAL_SUFFIX = /^([.-](final|ga|release))?$/i;

interface VersionTag {
  readonly tag: string;
  readonly prefix: string;
  readonly numbers: readonly number[];
  readonly isFinal: boolean;
}

export interface Release {
  readonly tag: string;
  readonly commit: string;
}

function parseTag(tag: string): VersionTag | undefined {
  const [, prefix = '', version, suffix = ''] = VERSION_TAG.exec(tag) ?? [];
  if (version === undefined) return undefined;
  return { tag, prefix, numbers: version.split('.').map(Number), isFinal: FINAL_SUFFIX.test(suffix) };
}

function compareVersions({ numbers: a }: VersionTag, { numbers: b }: VersionTag): number {
  const longer = a.length > b.length ? a : b;
  return longer.map((_, index) => (a[index] ?? 0) - (b[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
}

/**
 * Resolves to the highest final release below `tag` that has the same prefix. It need not be an ancestor, since patch
 * releases are often tagged on a maintenance branch. A tag that does not exist yet stands for HEAD. Rejects with a
 * UserError in a shallow clone, where any release would seem to be the first.
 */
export async function previousRelease(tag: string, repository: GitPlace): Promise<Release | undefined> {
  const current = parseTag(tag);
  if (current === undefined) return undefined;
  if ((await git(repository, 'rev-parse', '--is-shallow-repository')) === 'true')
    throw new UserError(
      'a shallow clone may lack the previous release',
      tag,
      'run git fetch --unshallow --tags, or set fetch-depth: 0 in actions/checkout',
    );
  const own = (await commitOf(`refs/tags/${tag}`, repository)) ?? 'HEAD';
  const tags = await git(
    repository,
    'for-each-ref',
    '--format=%(refname:strip=2)',
    `--no-contains=${own}`,
    'refs/tags',
  );
  const previous = tags
    .split('\n')
    .flatMap((name) => parseTag(name) ?? [])
    .filter((each) => each.isFinal && each.prefix === current.prefix && compareVersions(each, current) < 0)
    .sort(compareVersions)
    .at(-1);
  if (previous === undefined) return undefined;
  return { tag: previous.tag, commit: await git(repository, 'rev-parse', `refs/tags/${previous.tag}^{commit}`) };
}
