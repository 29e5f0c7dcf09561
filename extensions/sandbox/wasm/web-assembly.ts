/** Types for the parts of the WebAssembly API used here. TypeScript ships them only with its browser library. */
import { UnavailableError } from '../../../util/errors.ts';

export interface WasmExports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly [name: string]: unknown;
}

export type WasmFunction = (...args: never[]) => number | undefined;

type WasmImports = Record<string, Record<string, WasmFunction>>;

interface WasmInterface {
  readonly Module: {
    new (bytes: Uint8Array): object;
    imports(module: object): readonly { readonly module: string; readonly name: string }[];
  };
  readonly Instance: new (module: object, imports: WasmImports) => { readonly exports: WasmExports };
}

const wasm = (globalThis as unknown as { readonly WebAssembly: WasmInterface }).WebAssembly;

export const { Module } = wasm;

/** Returns the host function for an import. */
export type ImportResolver = (name: string) => WasmFunction;

export function instantiate(module: object, resolve: ImportResolver): WasmExports {
  const imports: WasmImports = {};
  for (const { module: namespace, name } of Module.imports(module)) {
    imports[namespace] ??= {};
    imports[namespace][name] = resolve(name);
  }
  try {
    return new wasm.Instance(module, imports).exports;
  } catch (error) {
    // That is no crash of the member. V8 reserves several GB of address space for each instance.
    if (!(error instanceof RangeError && /out of memory/i.test(error.message))) throw error;
    const hint = 'use fewer --members or a lower --parallel, and raise ulimit -v if it is set';
    throw new UnavailableError('the simulator has no memory for another member', undefined, hint);
  }
}
