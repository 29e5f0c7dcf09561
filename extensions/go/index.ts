/** Go services and third-party gossip libraries in the simulator. */

import type { Contribution } from '../../domain/model/extension-point.ts';
import { LIBRARIES, PROGRAM_PROTOCOLS } from '../../harness/app/declaration-points.ts';
import { GO_SERVICES } from '../../harness/app/extension-points.ts';
import { GO_SCAFFOLD } from '../../harness/cli/extension-points.ts';

export const contributions: readonly Contribution[] = [
  LIBRARIES.providedBy(async () => [...(await import('./libraries/registry.ts')).libraries.values()]),
  PROGRAM_PROTOCOLS.providedBy(async () => (await import('./libraries/custom-library.ts')).customLibrary),
  GO_SERVICES.providedBy(async () => {
    const { buildNameOf, otherSource } = await import('./services/build/other-source.ts');
    const { pairSimulated, simulatedSystem } = await import('./subject/simulated-system.ts');
    return {
      requirement: (await import('./services/build/go-requirement.ts')).goRequirement,
      withBuilds: (await import('./subject/go-builds.ts')).withGoBuilds,
      otherBuild: (...args) => buildNameOf(otherSource(...args)),
      identify: (await import('./subject/service-part.ts')).identifyService,
      simulate: simulatedSystem,
      pair: pairSimulated,
    };
  }),
  GO_SCAFFOLD.providedBy(async () => {
    const { newGoProtocol, newGoSystem } = await import('./scaffold/new-go.ts');
    return { newGoProtocol, newGoSystem, initSubject: (await import('./scaffold/init-go.ts')).initSubject };
  }),
];
