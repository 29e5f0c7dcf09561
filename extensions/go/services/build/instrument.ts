/**
 * Adds coverage counters to the packages under test. `go build -cover` ignores overlays, and its programs report only
 * when they exit. So Go's cover tool rewrites each file, which keeps its lines, and the counters get a marker by which
 * the simulator finds them in memory.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { CoverBlock, CoveredFile } from '../../../../domain/model/systems/code-coverage.ts';
import type { GoSource } from '../../../../domain/model/systems/go-source.ts';
import { runGo } from '../../../sandbox/go-command.ts';
import { markerOf } from '../coverage-counters.ts';
import { changeableDirectory } from './apply-patches.ts';
import type { BuildDirectory } from './build-directory.ts';
import type { GoPackage } from './list-packages.ts';
import { HEARSAY_MODULE, type ModuleSetup } from './module-setup.ts';
import type { SourceFile } from './program-inputs.ts';
import type { Toolchain } from './toolchain.ts';

/**
 * It comes first in its package. Otherwise variables would wait for the counters, and be initialized in another order.
 */
const COUNTERS_FILE = '0000_hearsay_cover.go';
const GENERATED = /^\/\/ Code generated .* DO NOT EDIT\.|^\/\/line /m;
const EXPORTED = /^func (?:\((?:\w+ )?\*?(\p{Lu}\w*)[^)]*\) ?)?(\p{Lu}\w*)[^`]*?_hearsayCover\d+\.Count\[(\d+)\]/u;

/** `packages` has the main package last. A replaced dependency is under test too. */
export function packagesToCover({ cover, module, replacement }: GoSource, packages: readonly GoPackage[]): GoPackage[] {
  const tested = module ?? packages.at(-1)?.Module?.Path;
  const matches = (path: string, pattern: string): boolean =>
    pattern.endsWith('/...') ? `${path}/`.startsWith(pattern.slice(0, -'...'.length)) : path === pattern;
  return packages.filter(({ ImportPath, Module }) => {
    if (Module === undefined || Module.Path === HEARSAY_MODULE || cover?.length === 0) return false;
    if (Module.Path === replacement?.module && Module.Path !== tested) return true;
    return cover?.some((pattern) => matches(ImportPath, pattern)) ?? Module.Path === tested;
  });
}

/**
 * Leaves out generated files, glue, and files with syntax errors, which the compiler reports. `sources` also has the
 * files without statements.
 */
export function instrument(
  packages: readonly GoPackage[],
  { build, setup }: { readonly build: BuildDirectory; readonly setup: ModuleSetup },
  toolchain: Toolchain,
): { covered: CoveredFile[]; sources: SourceFile[] } {
  const sources: SourceFile[] = [];
  const annotate = coverTool(build, toolchain);
  const roots = new Map<string, string>();
  const sorted = packages.toSorted((a, b) => (a.ImportPath < b.ImportPath ? -1 : 1));
  const covered = sorted.flatMap(({ ImportPath, Name, Dir, Module, GoFiles = [] }) => {
    if (Dir === undefined || Module === undefined) return [];
    const root = roots.getOrInsertComputed(Module.Path, () => changeableDirectory(Module, setup));
    const directory = join(root, relative(Module.Dir, Dir));
    let counters = '';
    const files = GoFiles.flatMap((name, index) => {
      const [path, variable] = [join(directory, name), `_hearsayCover${index}`];
      const text = existsSync(path) ? build.read(path) : undefined;
      if (text === undefined || GENERATED.test(text)) return [];
      sources.push({ package: ImportPath, name, text, isBuilt: true });
      const [code = '', table = ''] = annotate(text, variable).split(`\nvar ${variable} = struct`);
      const file = { package: ImportPath, name, blocks: blocksIn(table), exported: exportedIn(code) };
      if (file.blocks.length === 0) return [];
      build.overlay(path, code.replace(/^\/\/line .*\n/, ''));
      counters += declaration(variable, file);
      return [file];
    });
    if (counters !== '') build.overlay(join(directory, COUNTERS_FILE), `package ${Name}\n${counters}`);
    return files;
  });
  return { covered, sources };
}

/** Returns a function that annotates a source text, or returns '' if it cannot. */
function coverTool(build: BuildDirectory, toolchain: Toolchain) {
  const call = { ...toolchain.call, cwd: build.path };
  let tool: string | undefined;
  return (text: string, variable: string): string => {
    const key = createHash('sha256').update(`${toolchain.version} ${variable} ${text}`).digest('hex');
    const cached = build.read(join(build.path, `${key}.cover`));
    if (cached?.endsWith('\t},\n}\n')) return cached;
    tool ??= runGo(['tool', '-n', 'cover'], call).stdout.trim();
    if (!existsSync(tool)) return '';
    const args = ['-mode=set', `-var=${variable}`, build.write('annotated.go', text)];
    const { isOk, stdout } = runGo(args, { ...call, go: tool });
    if (isOk) build.write(`${key}.cover`, stdout);
    return isOk ? stdout : '';
  };
}

/**
 * The table has a row of lines and packed columns for each block, and then a row with each one's number of statements.
 */
export function blocksIn(table: string): CoverBlock[] {
  const statements = table.match(/(?<=^\t\t)\d+(?=, \/\/)/gm) ?? [];
  return [...table.matchAll(/^\t\t(\d+), (\d+), (0x\w+),/gm)].map((row, index) => {
    const [, line = 0, endLine = 0, columns = 0] = row.map(Number);
    return [line, columns & 0xffff, endLine, columns >>> 16, Number(statements[index]), 0];
  });
}

function exportedIn(code: string): CoveredFile['exported'] {
  const entries = code.split(/^(?=func )/m).flatMap((text) => {
    const [, type, name, block] = EXPORTED.exec(text) ?? [];
    return name === undefined ? [] : [[type === undefined ? name : `${type}.${name}`, Number(block)]];
  });
  return Object.fromEntries(entries);
}

function declaration(variable: string, file: CoveredFile): string {
  const marker = markerOf(file);
  const type = `[${marker.length}]byte`;
  return `var ${variable} = struct { Marker ${type}; Count [${file.blocks.length}]byte }{Marker: ${type}{${marker.join()}}}\n`;
}
