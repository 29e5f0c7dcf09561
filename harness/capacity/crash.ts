/**
 * The crash of a capacity run. It is a host failure, because a closed connection would hide the failure detector's
 * timeouts.
 */
import type { Plan } from '../../domain/model/plan.ts';

/** Returns the plan with a crash of its last member, which restarts at `untilMs`. */
export function withCrash(
  plan: Plan,
  atMs: number,
  untilMs: number,
  restart: 'with-state' | 'without-state' = 'with-state',
): Plan {
  const targets = plan.members.slice(-1).map(({ name }) => name);
  const crash = { id: 'host-failure-1', type: 'host-failure', restart, targets, atMs, untilMs } as const;
  return { ...plan, faults: [...plan.faults, crash] };
}
