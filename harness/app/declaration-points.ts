/** Extension points for what plans can name. Those that need a `Subject` are in extension-points.ts. */

import { ExtensionPoint } from '../../domain/model/extension-point.ts';
import type { AnyDeclaration, AnyProtocol } from '../../impl/protocol.ts';
import type { ProgramProtocol } from '../clusters/sim/program-environment.ts';

const PRELOADED = { isPreloaded: true };

/** Protocols that wrap a third-party gossip library. */
export const LIBRARIES = new ExtensionPoint<readonly AnyProtocol[]>('gossip libraries', PRELOADED);

/** What a plan may name that is no protocol: the built-in systems, and Maelstrom programs. */
export const DECLARATIONS = new ExtensionPoint<readonly AnyDeclaration[]>('systems or programs', PRELOADED);

/** Makes a protocol of a custom declaration that names a program. Its paths are relative to `file`. */
export const PROGRAM_PROTOCOLS = new ExtensionPoint<(declaration: AnyDeclaration, file: string) => ProgramProtocol>(
  'support for protocols that are programs',
  PRELOADED,
);

/** Programs that hearsay builds from their source. */
export interface ProgramSources {
  isSource(path: string): boolean;
  /** Whether the simulator runs it by default. */
  isForSimulator(command: string): boolean;
  /** Lists the source files without compiling them. Throws if it cannot. */
  filesOf(path: string): string[];
}

export const PROGRAM_SOURCES = new ExtensionPoint<ProgramSources>('support for Go and Rust programs', PRELOADED);

export const isProgramSource = (path: string): boolean => PROGRAM_SOURCES.optional?.isSource(path) ?? false;
