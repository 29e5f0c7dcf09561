/**
 * Explains in one line why a package does not build: cgo, no implementation for the simulator, or an ordinary compile
 * error.
 */

import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { UnavailableError, UserError } from '../../../../util/errors.ts';
import { errorLines, INSTALL_GO } from '../../../sandbox/go-command.ts';
import type { GoPackage } from './list-packages.ts';
import { moduleRefusal, quoteGo } from './module-refusals.ts';
import type { Replacement } from './module-setup.ts';

export interface FailedBuild {
  readonly given: string;
  readonly goVersion: string;
  /** The program's packages, the main package last. */
  readonly packages: readonly GoPackage[];
  /** The modules that the declaration patches. */
  readonly patched: readonly string[];
  readonly replacement?: Replacement | undefined;
}

const MAX_LISTED = 4;
/** Errors that portable code does not get. */
const PLATFORM_ERROR = /\b(syscall|unix)\.[A-Z]|missing function body|relocation target|function too big/;

/** `mains` are the module's main packages, in the form in which the user would name them. */
export function notMainRefusal(given: string, mains: readonly string[]): UserError {
  const more = mains.length > MAX_LISTED ? ` or one of ${mains.length - MAX_LISTED} more` : '';
  const hint =
    mains.length === 0
      ? 'its module has none; hearsay new protocol NAME --go DIR writes one for a library'
      : `specify ${mains.slice(0, MAX_LISTED).join(', ')}${more}`;
  return new UserError('this is not a Go main package', given, hint);
}

/** Returns the refusal for the first package that Go could not load, if any. */
export function loadRefusal(build: FailedBuild): UserError | undefined {
  const failed = build.packages.find((listed) => listed.Error !== undefined);
  if (failed?.Error === undefined) return undefined;
  const { Err: message, Pos: position = '' } = failed.Error;
  if (/^build constraints exclude all|^C\S* source files not allowed/.test(message)) {
    const isCgo = message.startsWith('C') || excludedSources(failed).some(importsC);
    return isCgo ? cgoError(describe(failed, build)) : platformRefusal(failed, build, undefined);
  }
  const [, pattern] = /^pattern (.+): no matching files found/.exec(message) ?? [];
  if (pattern !== undefined) {
    const hint = 'generate the files, or add them with go.files';
    return new UserError(`package ${failed.ImportPath} embeds ${pattern}, which is missing`, undefined, hint);
  }
  if (
    failed.Dir === undefined &&
    build.replacement !== undefined &&
    /does not contain|cannot find module|ambiguous import/.test(message)
  )
    return mismatchError(build.replacement, quoteGo(message));
  if (failed.Dir === undefined) return moduleRefusal(message, build.given);
  return compileError(failed, `${position === '' ? '' : `${position}: `}${message}`);
}

/** For the output of a failed `go build`. */
export function compileRefusal(stderr: string, build: FailedBuild): UserError {
  const [, path, output = ''] = /^# (\S+).*\n((?:[^#].*\n?)*)/m.exec(stderr) ?? [];
  const failed = build.packages.find(({ ImportPath }) => ImportPath === path);
  if (failed === undefined) return loadRefusal(build) ?? moduleRefusal(stderr, build.given);
  const [error = ''] = errorLines(output);
  if (failed.Standard === true) {
    const what = `the simulator does not support ${build.goVersion}: its package ${path} does not compile`;
    return new UnavailableError(what, undefined, INSTALL_GO);
  }
  const [, qualifier, name] = /undefined: (?:(\w+)\.)?(\w+)/.exec(error) ?? [];
  const isImported = (other: GoPackage) => other.Name === qualifier && failed.Imports?.includes(other.ImportPath);
  const owner = (qualifier !== undefined && build.packages.find(isImported)) || failed;
  // A name that only excluded files have is no typo.
  const sources = name === undefined ? [] : excludedSources(owner).filter((source) => declares(source, name));
  const isSystemCall = owner.Standard === true || owner.ImportPath.startsWith('golang.org/x/sys/');
  if (!isSystemCall && sources.some(importsC)) return cgoError(describe(owner, build));
  if (sources.length > 0) return platformRefusal(isSystemCall ? failed : owner, build, error);
  const { replacement } = build;
  if (replacement !== undefined && (replacement.published !== undefined || failed.Module?.Path !== replacement.module))
    return mismatchError(replacement, `${path}/${located(error)}`);
  const { Version, Path = '' } = failed.Module?.Replace ?? failed.Module ?? {};
  // A released version compiles on Linux.
  const isReleased = Version !== undefined && !build.patched.includes(Path);
  const isPlatform = isReleased || (name === undefined && PLATFORM_ERROR.test(error));
  return isPlatform ? platformRefusal(failed, build, error) : compileError(failed, error);
}

function excludedSources({ Dir = '', IgnoredGoFiles = [] }: GoPackage): string[] {
  const files = IgnoredGoFiles.filter((name) => !name.endsWith('_test.go')).map((name) => join(Dir, name));
  return files.filter((file) => existsSync(file)).map((file) => readFileSync(file, 'utf8'));
}

const importsC = (source: string): boolean => /^\s*(import\s+)?"C"\s*$/m.test(source);
const declares = (source: string, name: string): boolean =>
  new RegExp(`^(?:(?:func|type|var|const) |\\t)${name}\\b`, 'm').test(source);

/** Shortens the path of the file, which may be in the build directory, to its name. */
function located(error: string): string {
  return quoteGo(error.replace(/^\S+(?=\.go:\d)/, (path) => basename(path).replace(/^\d+-|^zz_hearsay_/, '')));
}

function compileError({ ImportPath }: GoPackage, error: string): UserError {
  const what = `compile error in package ${ImportPath}: ${located(error)}`;
  return new UserError(what, undefined, 'fix the source; the simulator is not the cause');
}

function mismatchError({ given }: Replacement, error: string): UserError {
  const hint = 'use a version that is closer to the declared one, or adapt the glue';
  return new UserError(`the program does not compile with this version: ${error}`, given, hint);
}

/** Names the package, and for one that the user may not know, a package of another module that imports it. */
function describe({ ImportPath, Module }: GoPackage, { packages }: FailedBuild): string {
  const importer = packages.findLast(
    (other) => other.Imports?.includes(ImportPath) && other.Module?.Path !== Module?.Path,
  );
  return `package ${ImportPath}${importer === undefined ? '' : ` (imported by ${importer.ImportPath})`}`;
}

/** `subject` names the package. */
export function cgoError(subject: string): UserError {
  const hint = 'select a pure Go variant with go.tags or go.patches, or run real processes (hearsay new system)';
  return new UserError(`${subject} needs cgo, which the simulator cannot run`, undefined, hint);
}

function platformRefusal(failed: GoPackage, build: FailedBuild, error: string | undefined): UserError {
  const what = `${describe(failed, build)} has no implementation for the simulator`;
  const hint = 'supply one with go.patches, or run real processes (hearsay new system)';
  return new UserError(error === undefined ? what : `${what}: ${located(error)}`, undefined, hint);
}
