/** The faults that a search may sample for a real system. */

import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import type { FaultWithoutId } from '../../../nemesis/contract/nemesis.ts';
import { unsupportedFaults, withoutQdiscs } from '../../../nemesis/linux/unsupported.ts';
import { needsOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { hasLeave } from '../../adapters/client-methods.ts';
import type { SubjectKind } from '../../clusters/capabilities.ts';
import type { ClusterName } from '../cluster-registry.ts';
import type { SystemSubject } from '../subjects/subject.ts';
import { supportOn } from './support.ts';

type FaultFilter = (fault: FaultWithoutId<PlannedFault>) => boolean;

const withId = (fault: FaultWithoutId<PlannedFault>) => ({ id: '', ...fault }) as PlannedFault;

/** Returns a predicate for the faults whose needs the system and the backend meet. */
export function supportedBy(
  system: AnyDeclaration & SystemWith<'core' | 'lifecycle'>,
  cluster: ClusterName,
  kind: SubjectKind = 'system',
): FaultFilter {
  const support = supportOn(cluster, kind, [system]);
  const mayLeave = hasLeave(system);
  return (fault) =>
    needsOf(withId(fault)).every((need) => support(need) === undefined && (mayLeave || need !== 'leave'));
}

/** Like `supportedBy`, without the packet faults that this machine's kernel cannot inject. */
export async function supportedOnThisMachine(
  { only, kind }: SystemSubject,
  cluster: ClusterName,
): Promise<FaultFilter> {
  const isSupported = supportedBy(only, cluster, kind);
  // Only netns uses this host's kernel. A Docker engine may be remote; faults it cannot inject are rejected when the
  // run starts.
  if (cluster !== 'netns') return isSupported;
  const { probeHostKernel, detectPrivilege } = await import('../../clusters/netns/requirements.ts');
  const privilege = await detectPrivilege(process.env);
  if (privilege === undefined) return isSupported;
  const kernel = withoutQdiscs(await probeHostKernel(privilege), 'a single fault cannot rely on it');
  return (fault) => isSupported(fault) && unsupportedFaults([withId(fault)], kernel).length === 0;
}
