/**
 * Sets up the main module, or its workspace, in a build directory. Go gets copies of go.mod, go.work and their sums,
 * which it may change.
 */

import { appendFileSync, existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { runGo } from '../../../sandbox/go-command.ts';
import type { BuildDirectory } from './build-directory.ts';
import type { LocatedPackage } from './locate-package.ts';
import type { ModuleVersion } from './module-copies.ts';
import { moduleRefusal } from './module-refusals.ts';
import { goPath } from './overlay.ts';
import { minorOf } from './toolchain.ts';

/** The module through which glue reports. */
export const HEARSAY_MODULE = 'hearsay.example/hearsay';
/** Go 1.20 is the last version that a dependency may declare without raising the main module's. */
const HEARSAY_GO_MOD = `module ${HEARSAY_MODULE}\n\ngo 1.20\n`;

export interface ModuleSetup {
  /** The main module's directory, as Go sees it. */
  readonly root: string;
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Makes Go take all versions of a module from `directory`. Returns the directory as Go sees it. */
  replace(module: string, directory: string): string;
  /** Makes Go use exactly this version. */
  pin(module: ModuleVersion): void;
  /** What the go.mod of a replaced dependency requires. */
  readonly requiredByReplacement?: readonly ModuleVersion[];
}

interface Module {
  readonly Path: string;
  readonly Version?: string;
}

/** What `go mod edit -json` and `go work edit -json` print. */
interface Manifest {
  readonly Module?: Module;
  readonly Require?: readonly ModuleVersion[] | null;
  readonly Replace?: readonly { readonly Old: Module; readonly New: Module }[] | null;
  readonly Use?: readonly { readonly DiskPath: string }[] | null;
}

type Kind = 'mod' | 'work';

const withVersion = ({ Path, Version }: Module): string => (Version === undefined ? Path : `${Path}@${Version}`);
const pinFlag = (module: ModuleVersion): string => `-replace=${module.Path}=${withVersion(module)}`;
const readIfPresent = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/** A dependency, and the sources that stand in for it. */
export interface Replacement extends LocatedPackage {
  readonly module: string;
}

export function setUpModule(located: LocatedPackage, build: BuildDirectory, replacement?: Replacement): ModuleSetup {
  const { goWork } = located.toolchain;
  const setup = new Setup(located, build);
  const own = (goWork === undefined ? undefined : setup.workspace(goWork, replacement?.module)) ?? setup.module();
  return replacement === undefined ? own : setup.withReplacement(own, replacement);
}

class Setup {
  readonly #located: LocatedPackage;
  readonly #build: BuildDirectory;

  constructor(located: LocatedPackage, build: BuildDirectory) {
    this.#located = located;
    this.#build = build;
  }

  module(): ModuleSetup {
    const { moduleRoot, published, toolchain } = this.#located;
    const root = this.#build.link('main', moduleRoot);
    const goMod = this.#copy(join(moduleRoot, 'go.mod'), 'main.mod');
    this.#copy(join(moduleRoot, 'go.sum'), 'main.sum');
    const manifest = this.#read('mod', goMod);
    const local = localReplacements(manifest, moduleRoot);
    // A published module lacks the directories of its sibling modules. It gets the versions of them that it requires.
    const isDropped = (directory: string): boolean => published !== undefined && !existsSync(join(directory, 'go.mod'));
    const vendored = this.#vendored(moduleRoot, root);
    this.#edit('mod', goMod, [
      ...local.map(({ old, directory }) =>
        isDropped(directory) ? `-dropreplace=${old}` : replaceFlag(old, root, this.#build.link(old, directory)),
      ),
      ...vendored.flatMap(({ module, flag }) => [`-require=${withVersion(module)}`, flag]),
      `-require=${HEARSAY_MODULE}@v0.0.0`,
      replaceFlag(HEARSAY_MODULE, root, this.#linkHearsay()),
    ]);
    // Go may complete the copies of a published module's go.mod and go.sum, because the user cannot.
    const isIncomplete = local.some(({ directory }) => isDropped(directory)) || !manifest.Require;
    // Go before 1.24 makes an absolute path relative to the link, and then opens it from the link's target.
    const modFile = minorOf(toolchain.version) < 24 ? relative(moduleRoot, goMod) : goMod;
    return {
      root,
      flags: [`-modfile=${modFile}`, `-mod=${published !== undefined && isIncomplete ? 'mod' : 'readonly'}`],
      env: { GOWORK: 'off' },
      replace: (module, directory) => this.#replace('mod', goMod, root, module, directory),
      pin: (module) => this.#edit('mod', goMod, [pinFlag(module)]),
    };
  }

  /** Returns undefined if the workspace does not use the module. The module `replaced` leaves the workspace. */
  workspace(original: string, replaced: string | undefined): ModuleSetup | undefined {
    const [base, here] = [dirname(original), this.#build.path];
    const manifest = this.#read('work', original);
    const uses = (manifest.Use ?? []).map(({ DiskPath }) => DiskPath);
    const directories = uses
      .map((path) => resolve(base, path))
      .map((path) => (existsSync(path) ? realpathSync(path) : path));
    if (!directories.includes(this.#located.moduleRoot)) return undefined;
    const goWork = this.#copy(original, 'main.work');
    this.#copy(`${original}.sum`, 'main.work.sum');
    const members = directories
      .map((directory) => ({ directory, ...this.#read('mod', join(directory, 'go.mod')) }))
      .filter(({ Module }) => Module?.Path !== replaced);
    const memberPaths = members.map(({ Module }) => Module?.Path);
    // A replacement in go.work overrides those in go.mod, and a module of the workspace needs none.
    const overridden = [HEARSAY_MODULE, ...memberPaths, ...(manifest.Replace ?? []).map(({ Old }) => Old.Path)];
    const inMembers = members.flatMap((member) => localReplacements(member, member.directory));
    const local = [...inMembers.filter(({ path }) => !overridden.includes(path)), ...localReplacements(manifest, base)];
    const vendored = this.#vendored(base, here).filter(({ module }) => !memberPaths.includes(module.Path));
    this.#edit('work', goWork, [
      ...uses.map((path) => `-dropuse=${path}`),
      ...members.map(({ directory }) => `-use=${directory}`),
      ...local.map(({ old, directory }) => replaceFlag(old, here, this.#build.link(old, directory))),
      ...vendored.map(({ flag }) => flag),
      ...(memberPaths.includes(HEARSAY_MODULE) ? [] : [`-use=${this.#linkHearsay()}`]),
    ]);
    return {
      root: this.#located.moduleRoot,
      flags: ['-mod=readonly'],
      env: { GOWORK: goWork },
      replace: (module, directory) => this.#replace('work', goWork, here, module, directory),
      pin: (module) => this.#edit('work', goWork, [pinFlag(module)]),
    };
  }

  /** The replacement may require other modules and versions, and the modules beside it in its checkout. */
  withReplacement(own: ModuleSetup, { module, moduleRoot }: Replacement): ModuleSetup {
    const manifest = this.#read('mod', join(moduleRoot, 'go.mod'));
    const setup = { ...own, requiredByReplacement: manifest.Require ?? [] };
    for (const { path, directory } of localReplacements(manifest, moduleRoot))
      if (path !== HEARSAY_MODULE && existsSync(join(directory, 'go.mod'))) setup.replace(path, directory);
    setup.replace(module, moduleRoot);
    if (setup.env.GOWORK !== 'off') return setup;
    appendFileSync(join(this.#build.path, 'main.sum'), `\n${readIfPresent(join(moduleRoot, 'go.sum'))}`);
    return { ...setup, flags: [...setup.flags, '-mod=mod'] };
  }

  /**
   * Turns the modules in `vendor/` into replacements, relative to `from`. Go's vendor mode would admit no further
   * module, because no overlay applies to vendor/modules.txt.
   */
  #vendored(base: string, from: string): { readonly module: Module; readonly flag: string }[] {
    const list = this.#located.published === undefined ? readIfPresent(join(base, 'vendor', 'modules.txt')) : '';
    if (list === '') return [];
    const vendor = this.#build.link('vendor', join(base, 'vendor'));
    const entries = [...list.matchAll(/^# (\S+) (v\S+).*\r?\n(?:## .*?\bgo (\d\S*))?/gm)];
    return entries.flatMap(([, Path = '', Version = '', go]) => {
      if (Path === HEARSAY_MODULE) return [];
      this.#build.overlay(join(vendor, Path, 'go.mod'), `module ${Path}\n${go === undefined ? '' : `go ${go}\n`}`);
      return [{ module: { Path, Version }, flag: replaceFlag(Path, from, join(vendor, Path)) }];
    });
  }

  #linkHearsay(): string {
    const directory = this.#build.link(HEARSAY_MODULE, goPath('hearsay'));
    this.#build.overlay(join(directory, 'go.mod'), HEARSAY_GO_MOD);
    return directory;
  }

  #replace(kind: Kind, file: string, from: string, module: string, directory: string): string {
    const link = this.#build.link(module, directory);
    this.#edit(kind, file, [replaceFlag(module, from, link)]);
    return link;
  }

  #copy(original: string, name: string): string {
    return this.#build.write(name, readIfPresent(original));
  }

  #read(kind: Kind, file: string): Manifest {
    return JSON.parse(this.#edit(kind, file, ['-json'])) as Manifest;
  }

  #edit(kind: Kind, file: string, flags: readonly string[]): string {
    const { given, toolchain } = this.#located;
    const call = { ...toolchain.call, cwd: this.#build.path };
    const { isOk, stdout, stderr } = runGo([kind, 'edit', ...flags, file], call);
    if (!isOk) throw moduleRefusal(stderr.replace(/\S*main\.(mod|work)\b/g, 'go.$1'), given);
    return stdout;
  }
}

/** The replacements by a directory, in a manifest whose own directory is `base`. */
function localReplacements({ Replace }: Manifest, base: string) {
  return (Replace ?? [])
    .filter(({ New }) => New.Version === undefined)
    .map(({ Old, New }) => ({ path: Old.Path, old: withVersion(Old), directory: resolve(base, New.Path) }));
}

function replaceFlag(old: string, from: string, directory: string): string {
  const path = relative(from, directory);
  return `-replace=${old}=${path.startsWith('../') ? path : `./${path}`}`;
}
