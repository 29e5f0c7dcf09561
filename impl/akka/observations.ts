import type { Observation } from '../protocol.ts';
import { type LifecycleCode, parseId, STATUS_NAMES } from './gossip.ts';

/**
 * Source of a change. `remote`: gossip; `local`: this member; `converged`: this member as the leader, on convergence.
 */
export type ChangeOrigin = 'remote' | 'local' | 'converged';

export function lifecycleOf(id: string, status: LifecycleCode, origin: ChangeOrigin): Observation {
  const { name, life, uid } = parseId(id);
  return {
    kind: 'lifecycle',
    subject: name,
    subjectLife: life,
    incarnation: uid,
    status: STATUS_NAMES[status] ?? 'removed',
    ...(origin === 'remote' ? {} : { made: true as const }),
    ...(origin === 'converged' ? { converged: true as const } : {}),
  };
}
