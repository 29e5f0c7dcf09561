/** Registers the `--program` program as a simulator protocol, for commands that run thousands of plans. */

import type { SearchedProgram } from '../../harness/subjects/protocol-sources.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { loadProgram } from '../sandbox/load-program.ts';
import { nodes } from './declaration.ts';
import { createSimNode } from './sim-node.ts';

/** Returns a copy of `protocols` with the program added. */
export function withSearchedProgram(
  protocols: ReadonlyMap<string, AnyProtocol>,
  { path, module }: SearchedProgram,
): ReadonlyMap<string, AnyProtocol> {
  return new Map(protocols).set(nodes.name, createSimNode(loadProgram(module, path)));
}
