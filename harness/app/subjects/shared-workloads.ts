import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';

type Workloads = Pick<AnyDeclaration, 'workloads' | 'usualWorkloads'>;

/** Returns the workloads that both versions serve. Throws a UserError if there is none. */
export function sharedWorkloads(old: AnyDeclaration, next: AnyDeclaration): Workloads {
  const workloads = old.workloads.filter((name) => next.workloads.includes(name));
  if (workloads.length === 0 && old.workloads.length > 0) {
    const given = `${old.workloads.join(', ')} and ${next.workloads.join(', ') || 'none'}`;
    throw new UserError(`the two versions of ${old.name} share no workload`, given, 'declare one in both');
  }
  const usual = (next.usualWorkloads ?? old.usualWorkloads)?.filter((name) => workloads.includes(name));
  return { workloads, ...(usual && { usualWorkloads: usual.length > 0 ? usual : workloads }) };
}
