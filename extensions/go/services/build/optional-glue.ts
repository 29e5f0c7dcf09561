/** Files of a main package that are named `optional_*.go` use what other versions of a library may lack. */
import { join } from 'node:path';
import type { BuildDirectory } from './build-directory.ts';
import type { GoPackage } from './list-packages.ts';

/** After a failed build, hides those that have an error or import a package that has one. Returns their names. */
export function leaveOutOptional(stderr: string, packages: readonly GoPackage[], build: BuildDirectory): string[] {
  const broken = new Set<string>(stderr.match(/(?<=^# )\S+/gm));
  for (const listed of packages)
    if (listed.Error !== undefined || listed.Imports?.some((path) => broken.has(path))) broken.add(listed.ImportPath);
  const { Dir = '', GoFiles = [], Imports = [] } = packages.at(-1) ?? {};
  // Indented lines only add to an error elsewhere.
  const withErrors: readonly string[] = stderr.match(/(?<=^\S*)optional_[^\s/:]*\.go(?=:\d)/gm) ?? [];
  const importsBroken = (name: string): boolean =>
    Imports.some((path) => broken.has(path) && build.read(join(Dir, name))?.includes(`"${path}"`));
  const names = GoFiles.filter(
    (name) => name.startsWith('optional_') && (withErrors.includes(name) || importsBroken(name)),
  );
  for (const name of names) build.overlay(join(Dir, name), undefined);
  return names;
}
