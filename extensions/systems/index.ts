/** Ready-made adapters for published systems, and their known failures. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { DECLARATIONS } from '../../harness/app/declaration-points.ts';
import { KNOWN_FAILURES } from '../../harness/app/extension-points.ts';

export const contributions: readonly Contribution[] = [
  DECLARATIONS.providedBy(async () => [...(await import('./registry.ts')).systems.values()]),
  KNOWN_FAILURES.providedBy(async () => (await import('./known-failures/match-known-failure.ts')).knownFailureLines),
];
