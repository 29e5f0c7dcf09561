/** Determines what kind of program `--program` names, and prepares it for the simulator. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { extname } from 'node:path';
import { UserError } from '../../util/errors.ts';
import { bundleScript, isScript } from './js/bundle.ts';
import { Script, sourceOf } from './js/script.ts';
import { languageOf } from './languages.ts';
import type { StartProgram } from './program.ts';
import { isWasm } from './wasm/binary.ts';
import { Guest, type GuestWatcher } from './wasm/guest.ts';
import { prepare } from './wasm/prepare.ts';

/** Whether `path` is a .wasm file or Go or Rust source, rather than a command that can be run as it is. */
export function isForSimulator(path: string): boolean {
  return extname(path) === '.wasm' || languageOf(path) !== undefined;
}

/** Returns what the simulator runs: a WebAssembly module or a bundled script. Throws a UserError for anything else. */
export function readProgram(path: string): Uint8Array {
  const language = languageOf(path);
  if (language !== undefined) return language.buildForSimulator(path);
  if (!existsSync(path)) throw new UserError('program not found', path, 'check the path');
  if (isScript(path)) return bundleScript(path);
  if (statSync(path).isFile() && extname(path) === '.wasm') return readFileSync(path);
  const hint = 'specify a Go or Rust directory, a JavaScript file or a .wasm file; --cluster local runs any program';
  throw new UserError('the simulator cannot run this program', path, hint);
}

/**
 * Returns a function that starts instances of the program. `path` names it in error messages. `watch` gets those of
 * WebAssembly.
 */
export function loadProgram(bytes: Uint8Array, path: string, watch?: GuestWatcher): StartProgram {
  if (extname(path) !== '.wasm' && !isWasm(bytes)) {
    const source = sourceOf(Buffer.from(bytes).toString(), path);
    return (machine) => new Script(source, machine);
  }
  const prepared = prepare(bytes, path);
  return (machine) => new Guest(prepared, machine, watch);
}
