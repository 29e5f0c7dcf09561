/** Builds Rust programs with cargo: to WebAssembly for the simulator, and natively for this machine. */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, delimiter, dirname, extname, join, resolve } from 'node:path';
import { isProgram, searchPath } from '../../harness/clusters/requirements.ts';
import { isInScratch, withScratch } from '../../harness/host/scratch.ts';
import { environmentFor } from '../../util/environment.ts';
import { UnavailableError, UserError } from '../../util/errors.ts';
import type { Language } from './language.ts';

export const rust: Language = {
  isProgram: (path) => (statSync(path).isDirectory() ? existsSync(join(path, 'Cargo.toml')) : extname(path) === '.rs'),
  buildForSimulator: (program) => readFileSync(build(program, toolchainFor(program))),
  buildNative: (program) => build(program, undefined),
  sources: /\.rs$|^Cargo\.(toml|lock)$/,
  root: 'Cargo.toml',
};

/** Names of the WASI target, newest first. */
const TARGETS = ['wasm32-wasip1', 'wasm32-wasi'];

const ADD_TARGET = `run rustup target add ${TARGETS[0]}`;
/** cargo's error for a program that needs a newer Rust. */
const TOO_OLD = /this version of Cargo is older than|requires rustc \d/;

/** The fields of `cargo metadata` that are used here. */
interface Metadata {
  readonly target_directory: string;
  readonly packages: readonly {
    readonly name: string;
    readonly targets: readonly { readonly kind: readonly string[]; readonly name: string; readonly src_path: string }[];
  }[];
}

const directoryOf = (program: string): string => (statSync(program).isDirectory() ? program : dirname(program));

function runCargo(program: string, args: readonly string[], path = process.env.PATH): SpawnSyncReturns<string> {
  const cwd = directoryOf(program);
  // In a target directory that two checkouts share, the second build would replace the first, or be taken for up to
  // date.
  const target = isInScratch(realpathSync(cwd)) && { CARGO_TARGET_DIR: resolve(cwd, 'target') };
  const result = withScratch(({ marker }) => {
    const environment = environmentFor('cargo', { ...marker, ...target, PATH: path });
    return spawnSync('cargo', args, { cwd, encoding: 'utf8', maxBuffer: 2 ** 28, ...environment });
  });
  if (result.error !== undefined)
    throw new UnavailableError(
      'cargo is required to build this program, but is not installed',
      program,
      'install Rust from rustup.rs',
    );
  if (result.status === 0 || !TOO_OLD.test(result.stderr)) return result;
  const hint = `install a newer one from rustup.rs; for the simulator, also ${ADD_TARGET}`;
  throw new UnavailableError('this program needs a newer Rust toolchain than the one available', program, hint);
}

/** A Rust installation that has the WASI target. Of several installations, often only one does. */
interface Toolchain {
  readonly target: string;
  /** A PATH that puts this installation's cargo and rustc first. */
  readonly path: string;
}

function toolchainFor(program: string): Toolchain {
  const path = searchPath(process.env);
  const dirs = path.split(delimiter).filter((dir) => isProgram(join(dir, 'rustc')));
  for (const target of TARGETS) {
    for (const dir of dirs) {
      const args = ['--print', 'target-libdir', '--target', target];
      const { status, stdout } = spawnSync(join(dir, 'rustc'), args, {
        cwd: directoryOf(program),
        encoding: 'utf8',
        ...environmentFor('cargo'),
      });
      if (status === 0 && existsSync(stdout.trim())) return { target, path: [dir, path].join(delimiter) };
    }
  }
  const hint = `${ADD_TARGET}; --cluster local needs no target`;
  throw new UnavailableError('no Rust WASI target is installed, which the simulator needs', program, hint);
}

/** Builds the program and returns the artifact's path. Without a `toolchain`, the build is native. */
function build(program: string, toolchain: Toolchain | undefined): string {
  const target = toolchain?.target;
  const { package: owner, name, targetDir } = findBinary(program);
  const args = ['build', '--release', '--package', owner, '--bin', name];
  if (target !== undefined) args.push('--target', target);
  const { status, stderr } = runCargo(program, args, toolchain?.path);
  if (status === 0) return join(targetDir, target ?? '', 'release', target === undefined ? name : `${name}.wasm`);
  const firstError = stderr.split('\n').find((line) => /^error/.test(line)) ?? `cargo build exited with ${status}`;
  if (target === undefined)
    throw new UserError(`cannot build the program: ${firstError}`, program, 'run cargo build for details');
  const hint = `run cargo build --target ${target} for details; a program that needs threads or sockets requires --cluster local`;
  throw new UserError(`cannot build the program for the simulator: ${firstError}`, program, hint);
}

/** Finds the single binary target in a directory, or the one whose entry point is the given file. */
function findBinary(program: string): { readonly package: string; readonly name: string; readonly targetDir: string } {
  const { status, stdout, stderr } = runCargo(program, ['metadata', '--no-deps', '--format-version', '1']);
  if (status !== 0)
    throw new UserError(
      `cargo cannot read this program: ${stderr.trim().split('\n')[0]}`,
      program,
      'run cargo build for details',
    );
  const { packages, target_directory: targetDir } = JSON.parse(stdout) as Metadata;
  const [realPath, isFile] = [realpathSync(program), statSync(program).isFile()];
  const isInProgram = (source: string): boolean => (isFile ? source === realPath : source.startsWith(realPath));
  const all = packages.flatMap(({ name: owner, targets }) =>
    targets
      .filter(({ kind, src_path: source }) => kind.includes('bin') && isInProgram(source))
      .map(({ name }) => ({ package: owner, name, targetDir })),
  );
  const [first, second] = all;
  if (first !== undefined && second === undefined) return first;
  if (first === undefined)
    throw new UserError('no Rust binary found', program, 'specify a directory or file with fn main');
  const names = all.map(({ name }) => name).join(', ');
  const hint = `specify one source file, such as src/bin/${basename(first.name)}.rs`;
  throw new UserError(`this directory has several binaries: ${names}`, program, hint);
}
