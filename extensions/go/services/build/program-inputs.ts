/** What a Go program is built from, as far as that can differ between two builds. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { BuildDirectory } from './build-directory.ts';
import type { GoPackage } from './list-packages.ts';

export interface SourceFile {
  /** The import path. */
  readonly package: string;
  readonly name: string;
  readonly text: string;
  /** Otherwise the program does not import its package, or a build constraint excludes it. */
  readonly isBuilt: boolean;
}

export interface ProgramInputs {
  /** The hand-written files of the packages under test. */
  readonly files: readonly SourceFile[];
  /** The version or hash of each other input: dependencies, glue, and uncovered, generated and embedded files. */
  readonly others: Readonly<Record<string, string>>;
}

export interface BuildInputs extends ProgramInputs {
  /** The directory of each module under test, and the paths of the program's Go files in them. */
  readonly modules: Readonly<Record<string, string>>;
  readonly built: readonly string[];
}

/** `tested` are those of `packages` that are under test, and `files` their hand-written files. */
export function inputsOf(
  packages: readonly GoPackage[],
  tested: readonly GoPackage[],
  files: readonly SourceFile[],
  build: BuildDirectory,
): BuildInputs {
  const others: Record<string, string> = {};
  const known = new Set(files.map((file) => `${file.package}/${file.name}`));
  const modules = Object.fromEntries(tested.flatMap(({ Module }) => (Module?.Dir ? [[Module.Path, Module.Dir]] : [])));
  const built: string[] = [];
  for (const listed of packages.toSorted((a, b) => (a.ImportPath < b.ImportPath ? -1 : 1))) {
    const { ImportPath, Dir = '', Module, GoFiles = [], SFiles = [], EmbedFiles = [] } = listed;
    if (Module === undefined) continue;
    others[ImportPath] = `${Module.GoVersion} ${listed.DefaultGODEBUG}`;
    const { Path, Version } = Module.Replace ?? Module;
    const isTested = Module.Path in modules;
    if (isTested) built.push(...GoFiles.map((name) => `${ImportPath}/${name}`));
    // Go's module cache is immutable, unlike a vendor directory.
    if (!isTested && Dir.includes(`@${Version}`)) others[`${Module.Path} (version)`] = `${Path}@${Version}`;
    else
      for (const name of [...GoFiles, ...SFiles, ...EmbedFiles])
        if (!known.has(`${ImportPath}/${name}`))
          others[`${ImportPath}/${name}`] = createHash('sha256')
            .update(build.readBytes(join(Dir, name)) ?? '')
            .digest('hex');
  }
  return { files, others, modules, built };
}

/**
 * Adds the files of the modules under test that are no part of either program. Those that are equal in both builds are
 * left out.
 */
export function withUnbuiltFiles(old: BuildInputs, next: BuildInputs): [ProgramInputs, ProgramInputs] {
  const built = new Set([...old.built, ...next.built]);
  const [before, after] = [unbuiltFiles(old, built), unbuiltFiles(next, built)];
  const completed = (inputs: BuildInputs, own: typeof before, other: typeof before): ProgramInputs => {
    const differing = [...own].filter(([path, { text }]) => other.get(path)?.text !== text);
    return { ...inputs, files: [...inputs.files, ...differing.map(([, file]) => file)] };
  };
  return [completed(old, before, after), completed(next, after, before)];
}

function unbuiltFiles({ modules }: BuildInputs, built: ReadonlySet<string>): Map<string, SourceFile> {
  const found = new Map<string, SourceFile>();
  const visit = (importPath: string, directory: string): void => {
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const [{ name }, path, key] = [entry, join(directory, entry.name), posix.join(importPath, entry.name)];
      // Go ignores these too.
      if (/^[._]|^(testdata|vendor|node_modules)$|_test\.go$/.test(name)) continue;
      if (entry.isDirectory() && !existsSync(join(path, 'go.mod'))) visit(key, path);
      else if (entry.isFile() && name.endsWith('.go') && !built.has(key))
        found.set(key, { package: importPath, name, text: readFileSync(path, 'utf8'), isBuilt: false });
    }
  };
  for (const [path, directory] of Object.entries(modules)) visit(path, directory);
  return found;
}
