/** Finds and reads a project's hearsay.yaml. */

import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { attempt } from '../../../../util/attempt.ts';
import { UserError } from '../../../../util/errors.ts';
import { isDirectory, readText } from '../../../app/execution/files.ts';
import { findUp } from '../../../host/find-up.ts';
import { SUITE_FILE } from '../suite.ts';

/** Enough for the most scenarios that limits.ts allows, at 1 KiB each. */
const MAX_BYTES = 256 * 1024;

function namesIn(dir: string): string[] {
  // A parent directory need not be readable.
  return attempt(() => readdirSync(dir)) ?? [];
}

/** Returns the directory's file by any of its spellings. Throws a UserError if there are several. */
export function suiteFileIn(dir: string): string | undefined {
  const paths = namesIn(dir)
    .filter((name) => /^hearsay\.ya?ml$/i.test(name))
    .sort()
    .map((name) => join(dir, name));
  if (paths.length <= 1) return paths[0];
  throw new UserError('there are several configuration files', paths.join(', '), 'keep one, or choose one with --file');
}

/** Searches `dir` and its parents, up to the root of the repository. */
function findSuiteFile(dir = resolve()): string | undefined {
  const found = suiteFileIn(relative('', dir) || '.');
  if (found !== undefined || existsSync(join(dir, '.git')) || !isInRepository(dir)) return found;
  return findSuiteFile(dirname(dir));
}

/** Outside a repository a parent's file may be somebody else's, and its `build` is a shell command. */
const isInRepository = (dir: string): boolean => findUp('.git', dir) !== undefined;

/** `given` is a file or its directory. Throws a UserError. */
export function readSuiteText(given: string | undefined): { readonly text: string; readonly path: string } {
  const path = given === undefined ? findSuiteFile() : isDirectory(given) ? suiteFileIn(given) : given;
  if (path === undefined)
    throw new UserError(`no ${SUITE_FILE} was found`, given, 'create one with hearsay init, or name one with --file');
  const text = readText(path, 'the configuration file', { maxBytes: MAX_BYTES, allowsInvalidUtf8: true });
  if (text.includes('\u0000'))
    throw new UserError('the configuration file is a binary file', path, 'save it as UTF-8 text');
  return { text, path };
}
