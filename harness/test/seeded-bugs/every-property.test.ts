/** A checker that never fails proves nothing, so each property needs a seeded bug that it catches end to end. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { PROPERTY_NAMES } from '../../../domain/model/properties/catalogue.ts';
import { DEFECTS } from '../e2e/defects.testkit.ts';
import type { SeededBug } from './seeded-bug.testkit.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const LIST_SUFFIX = '.bugs.testkit.ts';
const TEST_SUFFIXES = ['.bugs.test.ts', '.bugs.deep.test.ts', '.bugs.kernel.test.ts'];
const SKIPPED_DIRECTORY = /^(\..*|node_modules|dist|runs|target)$/;

/**
 * Reads the tree at run time: the core may not import an extension, and a cached `import.meta.glob` misses new files.
 */
function listsIn(directory: string): string[] {
  return readdirSync(join(ROOT, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return SKIPPED_DIRECTORY.test(entry.name) ? [] : listsIn(path);
    return path.endsWith(LIST_SUFFIX) ? [path] : [];
  });
}

const LISTS = listsIn('.');

it.each(LISTS)('%s is run by a test beside it', (list) => {
  const runsList = (test: string): boolean => {
    const source = existsSync(test) ? readFileSync(test, 'utf8') : '';
    return source.includes(`from './${basename(list)}'`) && /\btestSeededBugs\(\s*BUGS\s*[,)]/.test(source);
  };
  const tests = TEST_SUFFIXES.map((suffix) => list.replace(LIST_SUFFIX, suffix));
  expect(
    tests.some((test) => runsList(join(ROOT, test))),
    `${tests.join(' or ')} must call testSeededBugs(BUGS)`,
  ).toBe(true);
});

it('every property has a seeded bug', async () => {
  const covered = new Set(DEFECTS.flatMap(({ minInvalidRuns }) => Object.keys(minInvalidRuns)));
  for (const list of LISTS) {
    const { BUGS }: { BUGS: readonly SeededBug[] } = await import(join(ROOT, list));
    for (const name of BUGS.flatMap(({ violates }) => violates)) covered.add(name);
  }
  const uncovered = PROPERTY_NAMES.filter((name) => !covered.has(name));
  expect(uncovered, 'properties without a bug; see seeded-bug.testkit.ts').toEqual([]);
});
