/** Compiles a Go main package for the simulator. Go's own cache decides what must be compiled or linked again. */

import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, join, posix, relative, resolve } from 'node:path';
import type { BuiltModule } from '../../../../domain/model/recorded/build.ts';
import type { CoveredFile } from '../../../../domain/model/systems/code-coverage.ts';
import type { GoSource } from '../../../../domain/model/systems/go-source.ts';
import { UserError } from '../../../../util/errors.ts';
import { runGo, SIMULATOR_TARGET } from '../../../sandbox/go-command.ts';
import { applyPatches } from './apply-patches.ts';
import { BuildDirectory } from './build-directory.ts';
import { instrument, packagesToCover } from './instrument.ts';
import { type GoPackage, listPackages, type RunInBuild } from './list-packages.ts';
import { type LocatedPackage, locatePackage } from './locate-package.ts';
import type { ModuleVersion } from './module-copies.ts';
import { HEARSAY_MODULE, type ModuleSetup, type Replacement, setUpModule } from './module-setup.ts';
import { shortNameOf } from './other-source.ts';
import { goPath, serviceOverlay } from './overlay.ts';
import { compileRefusal, loadRefusal, notMainRefusal } from './package-refusals.ts';
import { builtInPorts } from './ports.ts';
import { type BuildInputs, inputsOf } from './program-inputs.ts';

export interface ServiceBuild {
  readonly located: LocatedPackage;
  readonly replacement: Replacement | undefined;
  readonly build: BuildDirectory;
  readonly setup: ModuleSetup;
  readonly run: RunInBuild;
}

/** Sets up everything but the patches in `directory`, which the caller must have locked. */
export function setUpBuild(source: GoSource, directory: string): ServiceBuild {
  const located = locatePackage(source.package);
  const { root, call } = located.toolchain;
  const overlay = serviceOverlay(root);
  const build = new BuildDirectory(directory);
  const replacement = source.replacement && { ...source.replacement, ...locatePackage(source.replacement.from) };
  const setup = setUpModule(located, build, replacement);
  for (const [path, content] of overlay.files) build.overlay(path, content);
  for (const [name, content] of Object.entries(source.files ?? {})) build.overlay(join(setup.root, name), content);
  // Glue that lies in the module would otherwise also be part of the package in its directory.
  const glue = source.glue && existsSync(source.glue) ? relative(located.moduleRoot, realpathSync(source.glue)) : '../';
  if (!glue.startsWith('../')) build.overlay(join(setup.root, glue), undefined);
  const flags = [
    ...setup.flags,
    '-trimpath',
    '-buildvcs=false',
    `-tags=${['hearsay', ...overlay.tags, ...(source.tags ?? [])].join(',')}`,
    `-gcflags=${HEARSAY_MODULE}=-lang=go${hearsayLanguage()}`,
  ];
  const env = { ...call.env, ...setup.env, ...SIMULATOR_TARGET, CGO_ENABLED: '0', GOWASM: '' };
  const run: RunInBuild = (subcommand, args) =>
    runGo([subcommand, ...flags, build.overlayFlag(), ...args], {
      ...call,
      cwd: setup.root,
      env,
      progress: shortNameOf(source),
    });
  return { located, replacement, build, setup, run };
}

/** The language version of hearsay's Go package, which the build does not take from its go.mod. */
function hearsayLanguage(): string | undefined {
  return /^go (\d+\.\d+)/m.exec(readFileSync(goPath('hearsay', 'go.mod'), 'utf8'))?.[1];
}

export interface BuildInfo {
  readonly module: BuiltModule | undefined;
  /** The files that have coverage counters. */
  readonly covered: readonly CoveredFile[];
  readonly inputs: BuildInputs;
}

interface BuildFailure {
  readonly error: UserError;
  /** Further versions with which the build may succeed. */
  readonly downgrades: readonly ModuleVersion[];
  /** A package that failed has coverage counters. */
  readonly isCovered: boolean;
}

/** Writes the program to `output`, unless that is up to date. Throws a UserError if it cannot be built. */
export function compileService(source: GoSource, directory: string, output: string): BuildInfo {
  const first = attempt(source, [], directory, output);
  if (!('error' in first)) return first;
  const pinned: ModuleVersion[] = [];
  for (let { downgrades } = first; downgrades.length > 0;) {
    pinned.push(...downgrades);
    const next = attempt(source, pinned, directory, output);
    if (!('error' in next)) return next;
    ({ downgrades } = next);
  }
  // Counters shift the columns of errors, and can make a function too large.
  const last = first.isCovered ? attempt({ ...source, cover: [] }, [], directory, output) : first;
  if ('error' in last) throw last.error;
  return last;
}

function attempt(
  source: GoSource,
  pinned: readonly ModuleVersion[],
  directory: string,
  output: string,
): BuildInfo | BuildFailure {
  const service = setUpBuild(source, directory);
  const { located, replacement, build, setup, run } = service;
  for (const module of pinned) setup.pin(module);
  const unpinned = setup.requiredByReplacement?.filter(({ Path }) => pinned.every((one) => one.Path !== Path)) ?? [];
  const target = `./${setUpMainPackage(source.glue, service)}`;
  const list = (): GoPackage[] => {
    const packages = listPackages(run, ['-deps', target], replacement?.given ?? located.given);
    if (source.glue !== undefined) checkGlueIsUsed(source.glue, packages.at(-1));
    return packages;
  };
  const { given, toolchain } = located;
  const original = list();
  const module = testedModule(source, original, [located, replacement]);
  const patched = applyPatches({ build, setup, original, list }, builtInPorts(), source.patches ?? {});
  const tested = packagesToCover(source, original);
  const { covered, sources } = instrument(tested, service, toolchain);
  const leftOut: string[] = [];
  for (;;) {
    const { isOk, stderr } = run('build', ['-v', '-o', output, target]);
    if (isOk) {
      const built = module && { ...module, ...(leftOut.length > 0 && { leftOut: leftOut.sort() }) };
      return { module: built, covered, inputs: inputsOf(original, tested, sources, build) };
    }
    const packages = list();
    const downgrades = suspectRequirements(replacement?.module ?? '', unpinned, stderr, packages);
    const isCovered = covered.some((file) => stderr.includes(`# ${file.package}\n`));
    const more = replacement === undefined || downgrades.length > 0 ? [] : leaveOutOptional(stderr, packages, build);
    leftOut.push(...more);
    if (more.length > 0) continue;
    const error = compileRefusal(stderr, { given, goVersion: toolchain.version, packages, patched, replacement });
    return { error, downgrades, isCovered };
  }
}

/**
 * Adds the glue, and returns the main package's directory in the module. For a library, the glue is the main package.
 */
function setUpMainPackage(glue: string | undefined, service: ServiceBuild): string {
  const { located, build, setup } = service;
  if (glue !== undefined && !existsSync(glue))
    throw new UserError('go.glue: no such file', glue, 'specify a Go file of package main');
  const isMain = ownPackage(service)?.Name === 'main';
  if (!isMain && (glue === undefined || !/^func main\(/m.test(readFileSync(glue, 'utf8'))))
    throw notMainRefusal(located.given, mainPackages(service));
  const directory = isMain ? located.subdirectory : join(located.subdirectory, 'hearsay_main');
  if (glue !== undefined) build.mount(join(setup.root, directory, mountedName(glue)), resolve(glue));
  return directory;
}

/** Files are initialized in the order of their names, so the glue's init runs after the program's own. */
const mountedName = (glue: string): string => `zz_hearsay_${basename(glue)}`;

/** Without its glue the program would build and run, but never report anything. */
function checkGlueIsUsed(glue: string, main: GoPackage | undefined): void {
  if (!glue.endsWith('_test.go') && main?.IgnoredGoFiles?.includes(mountedName(glue)) !== true) return;
  const hint = 'use //go:build hearsay, no cgo, and a name without a suffix such as _linux or _test';
  throw new UserError('Go leaves go.glue out of the build', glue, hint);
}

/** Returns the package that the source names, or undefined if there is none in that directory. */
export function ownPackage({ located, run }: ServiceBuild): GoPackage | undefined {
  const { given, subdirectory, toolchain } = located;
  const packages = listPackages(run, ['-find', `./${subdirectory}`], given);
  const [own] = packages;
  if (own?.Name !== undefined) return own;
  const isUnreadable = (own?.IgnoredGoFiles ?? own?.InvalidGoFiles) !== undefined;
  const refusal = isUnreadable && loadRefusal({ given, goVersion: toolchain.version, packages, patched: [] });
  if (refusal) throw refusal;
  return undefined;
}

/** The main packages of the module, each in the form of `GoSource.package`. */
export function mainPackages({ located, run }: ServiceBuild): string[] {
  const { given, subdirectory, published } = located;
  const mains = listPackages(run, ['-find', './...'], given).filter(({ Name }) => Name === 'main');
  return mains.map(({ ImportPath, Module }) => {
    if (published !== undefined) return `${ImportPath}@${published.Version}`;
    const path = posix.relative(posix.join(Module?.Path ?? '', subdirectory), ImportPath);
    return given.startsWith('./') ? `./${join(given, path)}` : join(given, path);
  });
}

/**
 * Go selects the newest required version of each module, with which an old version of a library may not compile. After
 * a failed build, returns those of the library's requirements that may be the cause: they lack a package, or a package
 * of the library that imports them has an error. The others keep their versions, since old ones often have no
 * implementation for the simulator.
 */
function suspectRequirements(
  library: string,
  required: readonly ModuleVersion[],
  stderr: string,
  packages: readonly GoPackage[],
): ModuleVersion[] {
  const missing = packages.filter(({ Dir }) => Dir === undefined);
  const imports = packages
    .filter(({ ImportPath, Module }) => Module?.Path === library && stderr.includes(`# ${ImportPath}\n`))
    .flatMap(({ Imports = [] }) => Imports);
  const imported = packages.filter(({ ImportPath }) => imports.includes(ImportPath));
  return required.filter(
    ({ Path, Version }) =>
      missing.some(({ ImportPath }) => `${ImportPath}/`.startsWith(`${Path}/`)) ||
      imported.some(
        ({ Module }) => Module?.Path === Path && Module.Version !== Version && Module.Replace === undefined,
      ),
  );
}

/**
 * Files of a main package that are named `optional_*.go` use what other versions of a library may lack. After a failed
 * build, hides those that have an error or import a package that has one. Returns their names.
 */
function leaveOutOptional(stderr: string, packages: readonly GoPackage[], build: BuildDirectory): string[] {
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

/**
 * Finds out where Go takes the module under test from. `packages` has the main package last, and `located` has the
 * versions of the copies that Go sees as directories. Returns undefined if Go cannot load the module. Throws a
 * UserError if the program does not use it: Go would ignore its replacement.
 */
function testedModule(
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
