/** Registers the `--program` program as a simulator protocol, for commands that run thousands of plans. */
import type { AnyProtocol } from '../../impl/protocol.ts';
import { loadProgram } from '../sandbox/load-program.ts';
import { nodes } from './declaration.ts';
import { createSimNode } from './sim-node.ts';

/** A built program as plain data, so that worker threads need not rebuild it. */
export interface SearchedProgram {
  /** The value of `--program`. */
  readonly path: string;
  /** The result of `readProgram`. */
  readonly module: Uint8Array;
}

/** Returns a copy of `protocols` with the program added. */
export function withSearchedProgram(
  protocols: ReadonlyMap<string, AnyProtocol>,
  { path, module }: SearchedProgram,
): ReadonlyMap<string, AnyProtocol> {
  return new Map(protocols).set(nodes.name, createSimNode(loadProgram(module, path)));
}
