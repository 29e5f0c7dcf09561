/**
 * Resolves a checkout or a version of a Go program, or of one of its dependencies, as `--binary` and `--upgrade-to`
 * name them.
 */

import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { join, posix, relative, resolve } from 'node:path';
import { type GoSource, isPublished } from '../../../../domain/model/systems/go-source.ts';
import { isDirectory } from '../../../../harness/app/execution/files.ts';
import { portablePath } from '../../../../harness/app/execution/self-command.ts';
import { findUp } from '../../../../harness/host/find-up.ts';
import { UserError } from '../../../../util/errors.ts';
import { locatePackage } from './locate-package.ts';

const VERSION = /^@?v?(\d+\.\d+\.\d[\w.+-]*)$/;

const withoutVersion = (name: string): string => name.replace(/@.*/, '');

/** Returns the value of `--binary` that selects this source from any working directory. */
export const buildNameOf = (source: GoSource): string => source.replacement?.from ?? source.package;

/** Names a build in progress lines. Two checkouts of a program often end in the same directories. */
export function shortNameOf(source: GoSource): string {
  const name = buildNameOf(source);
  if (isPublished(name)) return name;
  return source.replacement === undefined && source.module !== undefined ? source.module : portablePath(name);
}

/**
 * Returns `source` with the build that `given` names. A bare version is one of the module that `source` already
 * replaces, or else of the module under test. With `takesAnyProgram`, `given` may be an unrelated main package. Throws
 * a UserError that names `flag`.
 */
export function otherSource(source: GoSource, given: string, flag: string, { takesAnyProgram = false } = {}): GoSource {
  const { replacement: _, ...declared } = source;
  const withPackage = (name: string): GoSource => ({ ...declared, ...hidingGlue(source), package: name });
  const own = isPublished(source.package) ? withoutVersion(source.package) : moduleAround(source.package)?.importPath;
  const name = fullName(given, flag, source.replacement?.module ?? source.module ?? own);
  if (isPublished(name) && withoutVersion(name) === own) return withPackage(name);
  const located = isPublished(name) ? locatePackage(name) : undefined;
  const directory = located === undefined ? name : join(located.moduleRoot, located.subdirectory);
  // A query such as @master is resolved once.
  const nameOf = (path: string): string =>
    located === undefined
      ? join(name, path)
      : `${posix.join(withoutVersion(name), path)}@${located.published?.Version}`;
  if (takesAnyProgram && isMainPackage(directory)) return withPackage(nameOf(''));
  const below = own === undefined ? undefined : findPackage(own, directory);
  if (below !== undefined) return withPackage(nameOf(below));
  if (!isDirectory(directory))
    throw new UserError(`${flag} names a package that its module lacks`, given, 'pass MODULE@VERSION');
  const module = moduleAround(directory)?.module;
  if (module === undefined)
    throw new UserError(`${flag} names a directory without go.mod`, given, 'pass a checkout, or run go mod init in it');
  return { ...declared, replacement: { module, from: nameOf('') } };
}

/** If the glue lies in the module, another checkout has a copy of it, which must not be compiled too. */
function hidingGlue({ package: directory, glue = '', files }: GoSource): Pick<GoSource, 'files'> {
  const root = moduleAround(directory)?.root;
  const path = root !== undefined && existsSync(glue) ? relative(root, realpathSync(glue)) : '../';
  return path.startsWith('../') ? {} : { files: { ...files, [path]: '//go:build ignore\n\npackage main\n' } };
}

/** Returns an absolute path, or `import/path@version`. */
function fullName(given: string, flag: string, usualPath: string | undefined): string {
  if (isDirectory(given)) return resolve(given);
  const [, version] = VERSION.exec(given) ?? [];
  const name = version === undefined ? given : `${usualPath}@v${version}`;
  if (isPublished(name)) return name;
  const hint = `pass a directory that exists${version === undefined ? ', a version such as v1.2.3,' : ''} or MODULE@VERSION`;
  throw new UserError(`in the simulator, ${flag} must name a Go package or module`, given, hint);
}

/** Reads the nearest go.mod, whose module path a fork shares with its origin. */
function moduleAround(given: string): Readonly<Record<'root' | 'module' | 'importPath', string>> | undefined {
  if (!isDirectory(given)) return undefined;
  const directory = realpathSync(given);
  const root = findUp('go.mod', directory);
  if (root === undefined) return undefined;
  const [, module] = /^\s*module[\s("]+([^\s")]+)/m.exec(readFileSync(join(root, 'go.mod'), 'utf8')) ?? [];
  return module === undefined ? undefined : { root, module, importPath: posix.join(module, relative(root, directory)) };
}

/** Returns the package's path within a checkout, which may have several modules, or another major version. */
function findPackage(importPath: string, checkout: string): string | undefined {
  const withoutMajor = (path = ''): string => path.replace(/\/v\d+(?=\/|$)/, '');
  return [importPath, withoutMajor(importPath)]
    .flatMap((path) => path.split('/').map((_, index, parts) => parts.slice(index + 1).join('/')))
    .find((path) => withoutMajor(moduleAround(join(checkout, path))?.importPath) === withoutMajor(importPath));
}

function isMainPackage(directory: string): boolean {
  return (isDirectory(directory) ? readdirSync(directory) : [])
    .filter((name) => /(?<!_test)\.go$/.test(name) && !isDirectory(join(directory, name)))
    .map((name) => readFileSync(join(directory, name), 'utf8'))
    .some((text) => /^\s*package main\b/m.test(text) && !/^\/\/go:build (ignore|tools|mage)\b/m.test(text));
}
