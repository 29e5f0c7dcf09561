/** A Go program of the tests as a protocol that claims nothing. */
import type { ProgramProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import { createService, type Service } from './service-protocol.ts';

export function bareService(
  name: string,
  directory: string,
  more: Pick<Service<unknown>, 'command'> = {},
): ProgramProtocol {
  const declaration = { name, summary: name, source: 'own', role: 'membership', workloads: [], settings: {} } as const;
  return createService({ ...declaration, converges: false, claims: [], bounds: () => ({}), ...more }, () => ({
    package: directory,
  }));
}
