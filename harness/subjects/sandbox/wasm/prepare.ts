/** Makes a WebAssembly module suspendable, so that the simulator can pause the program wherever it blocks. */
import { UserError } from '../../../model/errors.ts';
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
      const hint = 'build it with Go 1.26, or use --cluster local';
      throw new UserError('the simulator cannot suspend this program at its blocking calls', file, hint);
    }
    const pool = new InstancePool(new Module(prepared), { globals: GLOBALS, pages: PAGES, writableFrom });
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
