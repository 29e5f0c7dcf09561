/**
 * Makes a protocol of a user's program, from the declaration of its claims: a Go service (`go`) or a library with
 * frames (`program`).
 */
import { dirname, resolve } from 'node:path';
import type { ProgramProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import { loadProgram, readProgram } from '../../sandbox/load-program.ts';
import { resolveGoSource } from '../services/build/go-source.ts';
import { createService } from '../services/service-protocol.ts';
import { createLibrary } from './library.ts';

interface ProgramFields {
  readonly go?: unknown;
  readonly command?: unknown;
  readonly program?: string;
}

/** Paths in the declaration are relative to its `file`. */
export function customLibrary(declaration: AnyDeclaration, file: string): ProgramProtocol {
  const { go, command, program: given = '' } = declaration as AnyDeclaration & ProgramFields;
  if (go !== undefined) {
    if (given !== '') throw new UserError('the protocol has both go and program', file, 'remove one of them');
    if (command !== undefined && typeof command !== 'function')
      throw new UserError("the protocol's command is not a function", file, "write command: () => ({ args: ['-v'] })");
    const source = resolveGoSource(go, file);
    return createService(declaration, () => source, { mustStart: true });
  }
  const program = resolve(dirname(file), given);
  return {
    ...createLibrary(declaration, () => loadProgram(readProgram(program), program)),
    programSource: () => program,
  };
}
