/** Which changes of a repository need not change the build that a gate tests. */
import { realpathSync } from 'node:fs';
import { relative } from 'node:path';
import ignore from 'ignore';
import type { Sources } from '../../revisions/sources.ts';
import type { Suite } from './suite.ts';

const DOCUMENTS = ['*.md', '*.rst', '*.adoc', '/docs/', '/doc/', 'README', 'LICENSE', 'NOTICE'];
const TESTS = ['test/', 'tests/', '__tests__/', 'testdata/', '*.test.*', '*.spec.[jt]s', '*_test.*', 'test_*.py'];
const CI_FILES = ['.github/', '.gitlab-ci.yml', '.circleci/', 'Jenkinsfile', '.gitignore'];

/** What `init` writes, and what a file without the key `noEffect` gets. */
export const USUAL_NO_EFFECT = [...DOCUMENTS, ...TESTS, ...CI_FILES];

/** Returns the changed files that should have changed the build. The files that the gate itself reads need not. */
export function changesWithEffect({ changed, trees }: Sources, { noEffect, path, ownFiles = [] }: Suite): string[] {
  const listed = ignore({ ignorecase: false }).add(noEffect ?? USUAL_NO_EFFECT);
  const own = [path, ...ownFiles].map((file) => relative(trees.working, realpathSync(file)));
  return changed.filter((name) => !own.includes(name) && !listed.ignores(name));
}
