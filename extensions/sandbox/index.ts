/** Foreign programs in virtual time. */

import { PROGRAM_SOURCES } from '../../harness/app/declaration-points.ts';
import type { Contribution } from '../../harness/model/extension-point.ts';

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
