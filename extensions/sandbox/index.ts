/** Foreign programs in virtual time. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { PROGRAM_SOURCES } from '../../harness/app/declaration-points.ts';

export const contributions: readonly Contribution[] = [
  PROGRAM_SOURCES.providedBy(async () => {
    const { languageOf } = await import('./languages.ts');
    return {
      isSource: (path) => languageOf(path) !== undefined,
      isForSimulator: (await import('./load-program.ts')).isForSimulator,
      filesOf: (await import('./package-sources.ts')).sourcesOf,
    };
  }),
];
