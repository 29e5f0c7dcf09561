/** The configuration of members' resolvers, simulated or real. */

import { DEFAULT_DELAY_MS, isDiscovery } from '../../../nemesis/discovery.ts';
import type { Plan } from '../plan.ts';

/**
 * A query times out after 5 s (resolv.conf(5)). A delay of exactly that stands for one lost query, after which the
 * lookup succeeds, so the resolver must then wait longer.
 */
export function resolvConf(nameServer: string, plan: Pick<Plan, 'faults'>): string {
  const waits = plan.faults.some((fault) => isDiscovery(fault) && fault.delayMs === DEFAULT_DELAY_MS);
  return `nameserver ${nameServer}\n${waits ? 'options timeout:30\n' : ''}`;
}
