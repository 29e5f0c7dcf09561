/** Finds the sources of a package, and downloads them if it is a published one. */
import { existsSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { isPublished } from '../../../../domain/model/systems/go-source.ts';
import { withScratch } from '../../../../harness/host/scratch.ts';
import { UserError } from '../../../../util/errors.ts';
import { markUsed } from '../../../sandbox/build-cache.ts';
import { type GoResult, runGo } from '../../../sandbox/go-command.ts';
import { copyModule, copyPath, type ModuleVersion } from './module-copies.ts';
import { downloadRefusal } from './module-refusals.ts';
import { type Toolchain, toolchainIn } from './toolchain.ts';

export interface LocatedPackage {
  /** As the user named it. */
  readonly given: string;
  /** The directory of go.mod. */
  readonly moduleRoot: string;
  /** The package's directory, relative to `moduleRoot`. */
  readonly subdirectory: string;
  /** Undefined for a directory of the user's. */
  readonly published: ModuleVersion | undefined;
  readonly toolchain: Toolchain;
}

export function locatePackage(given: string): LocatedPackage {
  return isPublished(given) ? locatePublished(given) : locateDirectory(given);
}

function locateDirectory(given: string): LocatedPackage {
  if (!existsSync(given) || !statSync(given).isDirectory())
    throw new UserError('no such directory', given, 'specify the directory of a Go package, or import/path@version');
  const directory = realpathSync(given);
  const toolchain = toolchainIn(directory, given);
  if (toolchain.goMod === undefined)
    throw new UserError('this directory is not in a Go module', given, 'run go mod init NAME and go mod tidy there');
  const moduleRoot = dirname(toolchain.goMod);
  return { given, moduleRoot, subdirectory: relative(moduleRoot, directory), published: undefined, toolchain };
}

function locatePublished(given: string): LocatedPackage {
  const [importPath, version] = given.split('@') as [string, string];
  const parts = importPath.split('/');
  // As in Go, a package belongs to the longest module path that has it.
  const candidates = parts.map((_, dropped) => parts.slice(0, parts.length - dropped).join('/'));
  const within = (published: ModuleVersion, moduleRoot: string): LocatedPackage => {
    const toolchain = toolchainIn(moduleRoot, given, { GOWORK: 'off' });
    return { given, moduleRoot, subdirectory: relative(published.Path, importPath), published, toolchain };
  };
  for (const Path of candidates) {
    const copy = copyPath({ Path, Version: version });
    if (existsSync(join(copy, relative(Path, importPath))) && markUsed(copy))
      return within({ Path, Version: version }, copy);
  }
  const errors: string[] = [];
  for (const path of candidates) {
    const { stdout, stderr } = download(`${path}@${version}`, given);
    const module = JSON.parse(stdout || '{}') as ModuleVersion & Partial<Record<'Dir' | 'Error', string>>;
    if (module.Dir !== undefined && module.Error === undefined) return within(module, copyModule(module, module.Dir));
    errors.push(module.Error ?? stderr);
    // The module exists, but this Go cannot use it.
    if (/requires go >=/.test(errors.at(-1) ?? '')) break;
  }
  throw downloadRefusal(errors, given);
}

/**
 * Runs in a module of its own, because Go would record the download in the go.sum of any module around the working
 * directory.
 */
function download(module: string, given: string): GoResult {
  return withScratch(({ path: cwd }) => {
    writeFileSync(join(cwd, 'go.mod'), 'module download\n');
    return runGo(['mod', 'download', '-json', module], { given, cwd, env: { GOWORK: 'off' } });
  });
}
