/** Makes a WebAssembly module suspendable, so that the simulator can pause the program wherever it blocks. */
import { excerpt, UserError } from '../../../util/errors.ts';
import { INSTALL_GO } from '../go-command.ts';
import { asyncify } from './asyncify.ts';
import { exportedFunction, isWasm, SECTION, sectionsOf } from './binary.ts';
import { writableFrom } from './go-memory.ts';
import { InstancePool } from './instance-pool.ts';
import { GLOBALS, isGo, PAGES, prepareGo } from './prepare-go.ts';
import { type ImportResolver, instantiate, Module, type WasmExports } from './web-assembly.ts';

export interface PreparedModule {
  readonly isGo: boolean;
  /** Returns an instance in its initial state. Instances that have `release` are pooled. */
  acquire(resolve: ImportResolver): { readonly exports: WasmExports; release?(): void };
}

/** Compiles a suspendable module. Throws a UserError, naming `file`, if the program cannot be made suspendable. */
export function prepare(bytes: Uint8Array, file: string): PreparedModule {
  if (!isWasm(bytes)) throw new UserError('this is not a WebAssembly module', file, 'specify a program built for WASI');
  if (isGo(bytes)) {
    const prepared = prepareGo(bytes);
    if (prepared === undefined) {
      const hint = `${INSTALL_GO}; a Maelstrom program also runs with --cluster local`;
      throw new UserError('the simulator cannot run what this version of Go builds', file, hint);
    }
    const pool = new InstancePool(compileGo(prepared, file), { globals: GLOBALS, pages: PAGES, writableFrom });
    return { isGo: true, acquire: (resolve) => pool.acquire(resolve) };
  }
  const exported = sectionsOf(bytes).find(({ id }) => id === SECTION.exports);
  if (exported === undefined || exportedFunction(bytes, exported, '_start') === undefined) {
    const hint = 'build an executable for WASI preview 1, not a library';
    throw new UserError('cannot start this WebAssembly module: it has no _start function', file, hint);
  }
  const module = new Module(asyncify(bytes, file));
  return { isGo: false, acquire: (resolve) => ({ exports: instantiate(module, resolve) }) };
}

/** V8 limits the size of a function and their number, and Go's compiler does not. */
function compileGo(bytes: Uint8Array, file: string): object {
  try {
    return new Module(bytes);
  } catch (error) {
    const cause = excerpt((error as Error).message.replace(/^WebAssembly\S* /, ''));
    const hint = 'leave out its largest packages with build tags, or run real processes';
    throw new UserError(`the simulator cannot load this program: ${cause}`, file, hint);
  }
}
