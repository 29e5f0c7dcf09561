/** Finds the files that a binary, a module, a script or a directory consists of. */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, realpathSync, statSync } from 'node:fs';
import { dirname, extname, join, resolve } from 'node:path';
import type { BuildFailure } from 'esbuild';
import { findProgram, isProgram } from '../../../clusters/requirements.ts';
import { installedVersionsOf, isInstalled, lockFilesOf } from './installed-packages.ts';

const JAVASCRIPT = /\.[cm]?[jt]s$/;
const CODE = /\.([cm]?[jt]s|jar|class|py|rb|lua|pl|sh|beam|dll|wasm|so(\.\d+)*)$/;
/** Reading more would delay the run, so a larger directory is not identified. */
const MAX_DIRECTORY_ENTRIES = 20_000;
const MAX_SCRIPT_BYTES = 1_000_000;

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

export const isCode = (path: string): boolean => CODE.test(path) || isProgram(path);

export function formatOf(path: string): 'directory' | 'javascript' | 'native' | 'script' | 'data' {
  if (statSync(path).isDirectory()) return 'directory';
  if (!isFile(path)) return 'data';
  if (JAVASCRIPT.test(realpathSync(path))) return 'javascript';
  const [descriptor, buffer] = [openSync(path, 'r'), Buffer.alloc(256)];
  const head = buffer.subarray(0, readSync(descriptor, buffer));
  closeSync(descriptor);
  if (head.includes(0)) return isProgram(path) && !CODE.test(path) ? 'native' : 'data';
  return isProgram(path) || CODE.test(path) ? 'script' : 'data';
}

/**
 * Returns the files of `path` and those that it loads, in an order that does not depend on where they lie. Rejects if
 * it cannot tell.
 */
export async function dependenciesOf(path: string, seen = new Set<string>()): Promise<string[]> {
  const real = realpathSync(path);
  if (seen.has(real)) return [];
  seen.add(real);
  switch (formatOf(real)) {
    case 'directory':
      return filesBelow(real, isCode);
    case 'javascript': {
      const modules = await importsOf(real);
      return [...new Set([...modules, ...modules.flatMap(dataFilesOf), ...installedVersionsOf(real, modules)])];
    }
    case 'native':
      return [real, ...(await sharedLibrariesOf(real))];
    case 'script': {
      const files = [real, ...lockFilesOf(real)];
      for (const named of codeNamedIn(real)) files.push(...(await dependenciesOf(named, seen)));
      return files;
    }
    case 'data':
      return isFile(real) ? [real] : [];
  }
}

/** Skips hidden directories, and caches such as Cargo's `target`. */
export function filesBelow(root: string, isWanted: (file: string) => boolean): string[] {
  let entries = 0;
  const walk = (directory: string): string[] =>
    readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      if (++entries > MAX_DIRECTORY_ENTRIES) throw new RangeError(`${root} has too many files`);
      const path = join(directory, entry.name);
      if (!entry.isDirectory()) return isWanted(path) && isFile(path) ? [path] : [];
      return entry.name.startsWith('.') || existsSync(join(path, 'CACHEDIR.TAG')) ? [] : walk(path);
    });
  return walk(root).sort();
}

const unresolvedIn = ({ errors = [] }: Partial<BuildFailure>): string[] =>
  errors.flatMap(({ text }) => /^Could not resolve "([^.].*)"/.exec(text)?.[1] ?? []);

async function importsOf(path: string): Promise<string[]> {
  // Most modules import only from Node, and need not wait for the bundler to start.
  if (!/\b(from|import|require)\s*\(?\s*['"`](?!node:)/.test(readFileSync(path, 'utf8'))) return [path];
  const { build } = await import('esbuild');
  const absWorkingDir = dirname(path);
  const scan = (packages: 'bundle' | 'external', missing: readonly string[] = []) =>
    build({
      entryPoints: [path],
      absWorkingDir,
      packages,
      external: ['hearsay', ...missing],
      bundle: true,
      write: false,
      loader: { '.node': 'empty', '.wasm': 'empty' },
      metafile: true,
      format: 'esm',
      platform: 'node',
      logLevel: 'silent',
    });
  // A package may import optional ones that are not installed, which must not hide those that are.
  const { metafile } = await scan('bundle')
    .catch((error) => scan('bundle', unresolvedIn(error)))
    .catch(() => scan('external'));
  return Object.keys(metafile.inputs)
    .map((name) => resolve(absWorkingDir, name.replace(/ with \{.*$/, '')))
    .filter(isFile);
}

/**
 * Returns the files that a module names by a relative path. An adapter's default executable may be replaced, so it is
 * not among them.
 */
function dataFilesOf(module: string): string[] {
  if (isInstalled(module)) return [];
  const names = readFileSync(module, 'utf8').match(/(?<=['"`])\.{1,2}\/[\w./-]+(?=['"`])/g) ?? [];
  return names
    .map((name) => resolve(dirname(module), name))
    .filter((file) => isFile(file) && !isProgram(file) && !file.endsWith('.log'));
}

/** Leaves out the libraries of the operating system. */
async function sharedLibrariesOf(program: string): Promise<string[]> {
  const { isSystemLibrary, librariesOf } = await import('../../../clusters/docker/image/image-files.ts');
  return (await librariesOf([], [program])).filter((path) => !isSystemLibrary(path));
}

/** Returns the code that a script of any language seems to load: `import gossip`, `. ./common.sh`, `exec serf`. */
function codeNamedIn(script: string): string[] {
  if (statSync(script).size > MAX_SCRIPT_BYTES) return [];
  const text = readFileSync(script, 'utf8').replace(/^\s*#.*$/gm, '');
  const directory = dirname(script);
  const named = [...new Set(text.match(/[\w./-]+/g))].flatMap((word) => {
    const module = join(directory, word.replace(/\.(?=\w)/g, '/'));
    if (module !== directory && /\w/.test(word) && existsSync(join(module, '__init__.py'))) return [module];
    const candidates = [resolve(directory, word), join(directory, word), module + extname(script)];
    return candidates.filter((path) => isFile(path) && isCode(path));
  });
  const executed = text.match(/(?<=\bexec )[\w.-]+/g) ?? [];
  return [...named, ...executed.flatMap((name) => findProgram(process.env, name) ?? [])];
}
