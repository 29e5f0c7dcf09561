import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { endsProcesses, isGraceful, type PlannedFault } from '../../../nemesis/registry.ts';
import { names } from '../../../util/format.ts';
import type { AttachedMember } from './find-members.ts';

type Members = readonly Pick<AttachedMember, 'name' | 'lifecycle'>[];

const MAX_NAMES = 6;

/**
 * Says where these faults stop or start members otherwise than their platform would. Without `faults`, any member may
 * be restarted.
 */
export function lifecycleCaveats(members: Members, faults?: readonly PlannedFault[]): string[] {
  const hitBy = (fault: PlannedFault): Members => members.filter(({ name }) => targetsOf(fault).includes(name));
  const list = (some: Members): string => names([...new Set(some.map(({ name }) => name))].sort(), MAX_NAMES);
  const restarted = faults?.filter(endsProcesses).flatMap(hitBy) ?? members;
  const reasons = new Set(restarted.flatMap(({ lifecycle }) => lifecycle?.whyNoHooks ?? []));
  const hooks = [...reasons].map((reason) => {
    const affected = restarted.filter(({ lifecycle }) => lifecycle?.whyNoHooks === reason);
    return `any pre_stop and post_start hooks of ${list(affected)} are skipped, so results may differ: ${reason}`;
  });
  const mixed = (faults ?? [])
    .filter(isGraceful)
    .map(hitBy)
    .filter((batch) => new Set(batch.map(({ lifecycle }) => lifecycle?.graceMs)).size > 1)
    .flat();
  return mixed.length === 0
    ? hooks
    : [...hooks, `${list(mixed)} have different grace periods, but those of one step get the same`];
}
