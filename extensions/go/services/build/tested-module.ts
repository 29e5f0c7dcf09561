/** Finds out where Go takes the module under test from. */
import { realpathSync } from 'node:fs';
import type { BuiltModule } from '../../../../harness/model/build.ts';
import { UserError } from '../../../../harness/model/errors.ts';
import type { GoSource } from '../../../../harness/model/go-source.ts';
import type { GoPackage } from './list-packages.ts';
import type { LocatedPackage } from './locate-package.ts';

/**
 * `packages` has the main package last, and `located` has the versions of the copies that Go sees as directories. Returns undefined if Go
 * cannot load the module. Throws a UserError if the program does not use it: Go would ignore its replacement.
 */
export function testedModule(
  { replacement, module: declared }: GoSource,
  packages: readonly GoPackage[],
  located: readonly (LocatedPackage | undefined)[],
): BuiltModule | undefined {
  const usual = declared ?? packages.at(-1)?.Module?.Path;
  const path = replacement?.module ?? usual;
  const module = packages.find(({ Module }) => Module !== undefined && Module.Path === path)?.Module;
  if (replacement !== undefined && module?.Main === true) {
    const what = `this build lacks the package ${packages.at(-1)?.ImportPath}`;
    throw new UserError(what, replacement.from, 'pass the root of a checkout that has it');
  }
  if (module === undefined) {
    if (path === undefined || packages.some(({ Dir }) => Dir === undefined)) return undefined;
    const hint = replacement === undefined ? 'correct go.module' : `pass the root of a checkout of ${usual}`;
    throw new UserError(`the program does not depend on the module ${path}`, replacement?.from, hint);
  }
  const directory = realpathSync(module.Dir);
  const { Path, Version } = located.find((one) => one?.moduleRoot === directory)?.published ?? module.Replace ?? module;
  return Version === undefined ? { path: module.Path, directory } : { path: Path, version: Version };
}
