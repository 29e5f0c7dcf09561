/** The pull request that adds hearsay is compared with a revision that has no adapter yet. */
import { cpSync, existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { dependenciesOf } from '../../app/subjects/identity/dependencies.ts';
import type { Suite } from '../../gates/suite/suite.ts';
import { listFiles, type Repository } from '../git.ts';
import { lineageOf } from '../paths.ts';
import type { Sources } from '../sources.ts';
import { inOldTree, isInside, type Trees } from '../trees.ts';

/** Many projects ignore go.work. Without it, Go would take a published version of a module in the same repository. */
export function copyGoWork(dir: string, { trees: { working, old }, names }: Sources): void {
  for (const parent of lineageOf(dir).filter((each) => isInside(each, old) && !existsSync(join(each, 'go.work'))))
    for (const to of ['go.work', 'go.work.sum'].map((name) => join(parent, name))) {
      const name = relative(old, to);
      if (!names.includes(name) && existsSync(join(working, name)))
        cpSync(join(working, name), to, { dereference: true });
    }
}

/**
 * Copies the modules and files that the scenarios name and the checkout lacks, and resolves to their names. A module
 * brings its imports, and its directory if that is new. What git ignores is left out, since it may have been built from
 * the new code.
 */
export async function copyMissingFiles(
  { scenarios }: Suite,
  repository: Repository,
  trees: Trees,
  hasOwnFile: boolean,
): Promise<string[]> {
  const isMissing = (path: string): boolean => !existsSync(inOldTree(path, trees));
  const named = scenarios
    .flatMap(({ options: { system, protocol, config, plan, upgradeTo } }) => [
      plan,
      upgradeTo,
      config,
      ...(hasOwnFile ? [] : [system, protocol]),
    ])
    .flat()
    .map((value) => String(value ?? '').replace(/#.*/, ''))
    .filter((path) => /[./]/.test(path) && existsSync(path))
    .map((path) => realpathSync(path));
  const wanted: string[] = [];
  for (const path of new Set(named.filter(isMissing)))
    wanted.push(isMissing(dirname(path)) ? dirname(path) : path, ...(await dependenciesOf(path).catch(() => [])));
  if (wanted.length === 0) return [];
  const names = (await listFiles(repository, '-co', '--exclude-standard')).filter((name) => {
    const path = join(trees.working, name);
    return (
      wanted.some((root) => isInside(path, root)) &&
      existsSync(path) &&
      isMissing(path) &&
      !name.includes('node_modules/')
    );
  });
  for (const name of names)
    cpSync(join(trees.working, name), join(trees.old, name), { recursive: true, verbatimSymlinks: true });
  return names;
}
