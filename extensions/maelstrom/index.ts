/** Programs that speak Maelstrom's protocol. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { DECLARATIONS } from '../../harness/app/declaration-points.ts';
import { PROGRAMS } from '../../harness/app/extension-points.ts';

export const contributions: readonly Contribution[] = [
  DECLARATIONS.providedBy(async () => [(await import('./declaration.ts')).nodes]),
  PROGRAMS.providedBy(async () => {
    const { checkNode, nodeProgram } = await import('./subject/program.ts');
    return { check: checkNode, subjectOf: nodeProgram };
  }),
];
