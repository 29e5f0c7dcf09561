/** What the name of a tag says about a release, and which names belong to one series. */

/** A prefix, a version with at least two numbers, a suffix, and SemVer's build metadata. */
const VERSION_TAG = /^(.*?)v?(\d+(?:\.\d+)+)([^+]*)(?:\+.*)?$/;
/** Any other name that has a number, such as v42 or REL_16_2. Digits in a directory or a package's name do not count. */
const NUMBERED_TAG = /^((?:.*[/@])?\D*?)v?(\d+(?:_\d+)*)([^+]*)(?:\+.*)?$/;
const FINAL_SUFFIX = /^([._-](final|ga|release|stable|lts))?$/i;
const PRE_RELEASE =
  /(?<![a-z])(alpha|beta|rc|cr|pre|preview|dev|snapshot|next|canary|nightly)(?![a-z])|^[._-]?[abm]\d+$/i;
const COMMIT_HASH = /(?<![a-z\d])g?(?=\d*[a-f])[\da-f]{7,40}(?![a-z\d])/g;

export interface ReleaseTag {
  readonly tag: string;
  readonly prefix: string;
  readonly version: readonly number[];
  /** The numbers after the version. */
  readonly rest: readonly number[];
  /** What follows the prefix, with a placeholder for each number. */
  readonly pattern: string;
  /** `other` has a suffix that may mean either. */
  readonly kind: 'final' | 'pre-release' | 'other';
  readonly isDotted: boolean;
}

const numbersIn = (text: string): number[] => (text.match(/\d+/g) ?? []).map(Number);

/** Returns undefined for a name without a number. */
export function parseTag(tag: string): ReleaseTag | undefined {
  const name = tag.replace(COMMIT_HASH, '~');
  const [, prefix = '', version, suffix = ''] = VERSION_TAG.exec(name) ?? NUMBERED_TAG.exec(name) ?? [];
  if (version === undefined) return undefined;
  const numbers = numbersIn(version);
  return {
    tag,
    prefix,
    version: numbers,
    rest: numbersIn(name.slice(prefix.length)).slice(numbers.length),
    pattern: suffix.replace(/\d+/g, '#'),
    kind: FINAL_SUFFIX.test(suffix) ? 'final' : PRE_RELEASE.test(suffix) ? 'pre-release' : 'other',
    isDotted: version.includes('.'),
  };
}

function compareNumbers(a: readonly number[], b: readonly number[]): number {
  const longer = a.length > b.length ? a : b;
  return longer.map((_, index) => (a[index] ?? 0) - (b[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
}

export const compareTags = (a: ReleaseTag, b: ReleaseTag): number =>
  compareNumbers(a.version, b.version) || compareNumbers(a.rest, b.rest);

/** Tags such as v1 beside v1.2.3 move with each release, so the two styles are never one series. */
const isOfProject = (a: ReleaseTag, b: ReleaseTag): boolean => a.prefix === b.prefix && a.isDotted === b.isDotted;

export const hasSamePattern = (a: ReleaseTag, b: ReleaseTag): boolean => isOfProject(a, b) && a.pattern === b.pattern;

/** Whether `other` is a lower release of the same project, and no pre-release. */
export function isReleaseBefore(other: ReleaseTag, current: ReleaseTag): boolean {
  if (!isOfProject(other, current) || other.kind === 'pre-release') return false;
  if (other.kind === 'other' && other.pattern !== current.pattern) return false;
  return current.kind === 'pre-release'
    ? compareNumbers(other.version, current.version) < 0
    : compareTags(other, current) < 0;
}
