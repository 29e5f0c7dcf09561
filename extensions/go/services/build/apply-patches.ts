/** Applies the built-in ports and a declaration's patches to the modules that a program uses. */
import { join, posix } from 'node:path';
import { UserError, unknownName } from '../../../../util/errors.ts';
import type { BuildDirectory } from './build-directory.ts';
import type { Patches } from './go-source.ts';
import type { GoModule, GoPackage } from './list-packages.ts';
import { copyModule } from './module-copies.ts';
import type { ModuleSetup } from './module-setup.ts';

export interface PatchTarget {
  readonly build: BuildDirectory;
  readonly setup: ModuleSetup;
  /** The program's packages before any change. */
  readonly original: readonly GoPackage[];
  /** Lists the program's packages as they are now. */
  list(): readonly GoPackage[];
}

const GO_IMPORT = /^\s*(?:import\s+)?(?:[\w.]+\s+)?"(\w[\w-]*\.[^"\s]+)"/gm;

/** Returns the paths of the modules that `patches` changed. */
export function applyPatches(
  { build, setup, original, list }: PatchTarget,
  ports: Patches,
  patches: Patches,
): readonly string[] {
  const seen = new Set<string>();
  for (let mayHaveMore = true; mayHaveMore;) {
    mayHaveMore = false;
    const packages = seen.size === 0 ? original : list();
    const listed = new Set(packages.map(({ ImportPath }) => ImportPath));
    for (const { Module: module } of packages) {
      if (module === undefined || seen.has(module.Path)) continue;
      seen.add(module.Path);
      const port = ports[module.Path] ?? {};
      const isNeeded = Object.keys(port).some((name) => listed.has(posix.dirname(`${module.Path}/${name}`)));
      const changed = patchedFiles(build, module, isNeeded ? port : {}, patches[module.Path] ?? {});
      if (changed.size === 0) continue;
      const directory = changeableDirectory(module, setup);
      for (const [name, content] of changed) build.overlay(join(directory, name), content);
      // A new import can bring another module into the build, which may have patches too.
      const imports = [...changed.values()].flatMap((content) => [...content.matchAll(GO_IMPORT)]);
      mayHaveMore ||= imports.some(([, path = '']) => !listed.has(path));
    }
  }
  const unused = Object.keys(patches).find((path) => !seen.has(path));
  if (unused === undefined) return Object.keys(patches);
  const hint = 'use the module path from go.mod, not the path of a package';
  throw unknownName('go.patches names a module that the program does not use', unused, [...seen], hint);
}

/** A module with a version, its own or its replacement's, is in Go's module cache. */
export function changeableDirectory(module: GoModule, setup: ModuleSetup): string {
  const { Path, Version } = module.Replace ?? module;
  return Version === undefined ? module.Dir : setup.replace(module.Path, copyModule({ Path, Version }, module.Dir));
}

type ModulePatch = Patches[string];

function patchedFiles(build: BuildDirectory, module: GoModule, port: ModulePatch, patch: ModulePatch) {
  const original = (name: string): string | undefined => {
    const text = build.read(join(module.Dir, name));
    // A checkout may have CRLF, which means the same to Go, but would not match a text of several lines.
    return name.endsWith('.go') ? text?.replaceAll('\r\n', '\n') : text;
  };
  const ported = apply(port, original);
  const base = ported instanceof Map ? ported : new Map<string, string>();
  const patched = apply(patch, (name) => base.get(name) ?? original(name));
  if (patched instanceof Map) return new Map([...base, ...patched]);
  const where = `${module.Path}${module.Version === undefined ? '' : `@${module.Version}`}`;
  if (patched.missingText === undefined)
    throw new UserError(`go.patches: ${where} has no such file`, patched.name, 'to add a file, give its content');
  const what = `go.patches: ${patched.name} of ${where} does not contain the text to replace`;
  throw new UserError(what, patched.missingText, 'copy the text from that version of the file');
}

interface Mismatch {
  readonly name: string;
  readonly missingText?: string;
}

function apply(patch: ModulePatch, read: (name: string) => string | undefined): Map<string, string> | Mismatch {
  const changed = new Map<string, string>();
  for (const [name, change] of Object.entries(patch)) {
    let content = typeof change === 'string' ? change : read(name);
    if (content === undefined) return { name };
    for (const [old, replacement] of typeof change === 'string' ? [] : change) {
      if (!content.includes(old)) return { name, missingText: old };
      content = content.split(old).join(replacement);
    }
    changed.set(name, content);
  }
  return changed;
}
