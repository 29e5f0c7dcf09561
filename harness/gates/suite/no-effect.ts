/** Whether the builds of a gate differ as the repository's change should make them, or need not differ. */
import { existsSync, realpathSync } from 'node:fs';
import { extname, relative } from 'node:path';
import ignore from 'ignore';
import type { LocatedBuild } from '../../app/subjects/build-identity.ts';
import { formatOf } from '../../app/subjects/identity/dependencies.ts';
import { isSameCode } from '../../app/subjects/identity/same-code.ts';
import { isSourceCode, type Sources } from '../../revisions/sources.ts';
import type { Suite } from './suite.ts';

const DOCUMENTS = ['*.md', '*.rst', '*.adoc', '/docs/', '/doc/', 'README', 'LICENSE', 'NOTICE'];
const TESTS = ['test/', 'tests/', '__tests__/', 'testdata/', '*.test.*', '*.spec.[jt]s', '*_test.*', 'test_*.py'];
const CI_FILES = ['.github/', '.gitlab-ci.yml', '.circleci/', 'Jenkinsfile', '.gitignore'];

/** What `init` writes, and what a file without the key `noEffect` gets. */
export const USUAL_NO_EFFECT = [...DOCUMENTS, ...TESTS, ...CI_FILES];

/** Returns the changed files that should have changed the build. The files that the gate itself reads need not. */
function changesWithEffect({ changed, trees }: Sources, { noEffect, path, ownFiles = [] }: Suite): string[] {
  const listed = ignore({ ignorecase: false }).add(noEffect ?? USUAL_NO_EFFECT);
  const own = [path, ...ownFiles].map((file) => relative(trees.working, realpathSync(file)));
  return changed.filter((name) => !own.includes(name) && !listed.ignores(name));
}

interface Pair {
  readonly before: LocatedBuild | undefined;
  readonly after: LocatedBuild;
}

/** Each side runs its own tree's scripts, and hearsay can only guess which files of their language they load. */
const scriptExtensions = ({ parts }: LocatedBuild): string[] =>
  parts.flatMap(
    ({ path }) => (path !== undefined && existsSync(path) && formatOf(path) === 'script' && extname(path)) || [],
  );

/**
 * `same` are the selected scenarios whose sides are equal, and `missed` the changed files that should have changed a
 * build of `pairs`, which is by scenario.
 */
export function compareChange(suite: Suite, pairs: ReadonlyMap<string, Pair>, sources: Sources) {
  // Without a build, nothing installs what a lock file says.
  const ignored = { lockFiles: suite.build === undefined };
  const [all, changes] = [[...pairs.values()], changesWithEffect(sources, suite)];
  const isEqual = ({ before, after }: Pair): boolean => isSameCode(before, after, ignored);
  const hasEqualCode = ({ before, after }: Pair): boolean =>
    isEqual({ before: before && { ...before, configuration: after.configuration }, after });
  const extensions = all.flatMap(({ after }) => scriptExtensions(after));
  if (changes.some((name) => extensions.includes(extname(name)))) return { same: [], isSame: false, missed: [] };
  const selected = [...pairs].filter(([name]) => !suite.omitted?.includes(name));
  const same = selected.flatMap(([name, pair]) => (isEqual(pair) ? name : []));
  // Changed settings account for any file that may hold them, but not for code.
  const missed = all.every(isEqual) ? changes : all.every(hasEqualCode) ? changes.filter(isSourceCode) : [];
  return { same, isSame: same.length === selected.length, missed };
}
