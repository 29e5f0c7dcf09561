/** Sends a plan's API calls to its members. They do not reply: how a call went is in their observations. */

import type { Cluster } from '../../domain/model/cluster.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { argumentsOf, isApiOperation } from '../../domain/model/systems/api.ts';

export function scheduleApiCalls(plan: Plan, cluster: Cluster, isUp: (member: string) => boolean): void {
  const names = plan.members.map(({ name }) => name);
  for (const operation of plan.operations.filter(isApiOperation)) {
    const { id, atMs, member, channel, f } = operation;
    const planned = argumentsOf(operation);
    const others = names.filter((name) => name !== member);
    // Shrinking may have removed the planned peer.
    const peer = others.find((name) => name === planned?.peer) ?? others[0] ?? member;
    cluster.at(atMs * 1e6, () => {
      if (isUp(member)) cluster.invoke(member, id, channel, f, { ...planned, id, peer });
    });
  }
}
