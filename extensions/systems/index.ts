/** Real systems behind an adapter. */

import { DECLARATIONS } from '../../harness/app/declaration-points.ts';
import { KNOWN_FAILURES, SYSTEMS } from '../../harness/app/extension-points.ts';
import { ADAPTER_CHECK } from '../../harness/cli/extension-points.ts';
import type { Contribution } from '../../harness/model/extension-point.ts';

export const contributions: readonly Contribution[] = [
  DECLARATIONS.providedBy(async () => [...(await import('./registry.ts')).systems.values()]),
  SYSTEMS.providedBy(async () => {
    const { checkSystemName, loadSystem } = await import('./registry.ts');
    const { managedSystem, resolveSystem } = await import('../../harness/app/systems/real-system.ts');
    const { pairSystems } = await import('../../harness/app/systems/pair-systems.ts');
    return {
      checkName: checkSystemName,
      load: loadSystem,
      resolve: resolveSystem,
      pair: pairSystems,
      subjectOf: (system) => managedSystem(system, system.name, ['--system', system.name]),
    };
  }),
  KNOWN_FAILURES.providedBy(async () => (await import('./known-failures/match-known-failure.ts')).knownFailureLines),
  ADAPTER_CHECK.providedBy(async () => (await import('../../harness/cli/commands/check-adapter.ts')).checkSystem),
];
