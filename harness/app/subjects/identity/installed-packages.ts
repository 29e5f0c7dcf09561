/** A program can load a package by a computed name, which no scan of its imports finds. These files have the versions. */
import { existsSync, realpathSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { jsonOf, lineageOf, textOf } from '../../../revisions/paths.ts';
import { isInside } from '../../../revisions/trees.ts';

export const isInstalled = (path: string): boolean => path.includes('/node_modules/');

const nearest = (name: string, file: string): string | undefined =>
  lineageOf(dirname(file))
    .map((directory) => join(directory, name))
    .findLast((path) => existsSync(path));

function mayLoadPackages(module: string): boolean {
  const text = textOf(module);
  const names = [...text.matchAll(/\b(?:from|import|require)[\s(]*['"]([\w@][^'"\s]*)['"]/g)].map(
    ([, name = '']) => name,
  );
  const isPackage = (name: string): boolean => !isBuiltin(name) && name.split('/')[0] !== 'hearsay';
  return names.some(isPackage) || /\b(import|require)\([\w`]|\bcreateRequire\b/.test(text);
}

/** Returns the manifest of every installed package that the project of `entry` depends on. `modules` are its imports. */
export function installedVersionsOf(entry: string, modules: readonly string[]): string[] {
  const project = nearest('package.json', entry);
  if (project === undefined || !modules.some(mayLoadPackages)) return [];
  // Yarn's Plug'n'Play leaves packages in archives.
  if (nearest('.pnp.cjs', entry) !== undefined) return [nearest('yarn.lock', entry) ?? []].flat();
  const manifests = new Set([project]);
  for (const manifest of manifests) {
    const { dependencies, optionalDependencies, peerDependencies } = jsonOf(manifest) ?? {};
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies }).sort()) {
      const found = name === 'hearsay' ? undefined : nearest(join('node_modules', name, 'package.json'), manifest);
      if (found !== undefined) manifests.add(realpathSync(found));
    }
  }
  return [...manifests].slice(1);
}

const LOCK_FILES = [
  'requirements.txt',
  'uv.lock',
  'poetry.lock',
  'Pipfile.lock',
  'Gemfile.lock',
  'mix.lock',
  'pom.xml',
  'gradle.lockfile',
];

export const isLockFile = (path: string): boolean => LOCK_FILES.includes(basename(path));

/** Which installed packages a script in another language loads is not known, so its repository's lists stand for them. */
export function lockFilesOf(script: string): string[] {
  const root = dirname(nearest('.git', script) ?? script);
  return LOCK_FILES.flatMap((name) => nearest(name, script) ?? []).filter((path) => isInside(path, root));
}
