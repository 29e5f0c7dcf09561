/** Ready-made adapters for published systems, and their known failures. */

import { DECLARATIONS } from '../../harness/app/declaration-points.ts';
import { KNOWN_FAILURES } from '../../harness/app/extension-points.ts';
import type { Contribution } from '../../harness/model/extension-point.ts';

export const contributions: readonly Contribution[] = [
  DECLARATIONS.providedBy(async () => [...(await import('./registry.ts')).systems.values()]),
  KNOWN_FAILURES.providedBy(async () => (await import('./known-failures/match-known-failure.ts')).knownFailureLines),
];
