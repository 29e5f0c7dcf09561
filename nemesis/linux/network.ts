/** The plan's network as the kernel applies it to a real system. hearsay's member program applies its own. */
import type { BaseLink, Plan } from '../../harness/model/plan.ts';
import { baseDelays } from '../../harness/model/plans/base-links.ts';
import { isShaped, uplinkByMember } from '../../harness/model/plans/network.ts';
import { nonMembersOf } from '../../harness/model/plans/non-members.ts';

export interface KernelNetwork {
  /** The blocks of links that have a delay. */
  readonly delayed: readonly BaseLink[];
  /** One-way. */
  delayMs(from: string, to: string): number;
  /** In bit/s, by sender. */
  readonly uplinks: ReadonlyMap<string, number>;
}

/** Returns undefined if there is nothing to apply. A twin or a clone has the delays and the rate of its original. */
export function kernelNetworkOf(plan: Pick<Plan, 'network' | 'faults'>, hasSystem: boolean): KernelNetwork | undefined {
  if (!hasSystem || !isShaped(plan)) return undefined;
  const others = nonMembersOf(plan);
  const withCopies = (names: readonly string[]): string[] => [
    ...names,
    ...others.filter(({ original }) => original !== undefined && names.includes(original)).map(({ name }) => name),
  ];
  const links = (plan.network.links ?? [])
    .filter(({ latencyMs, jitterMs }) => latencyMs + jitterMs > 0)
    .map((block) => ({ ...block, from: withCopies(block.from), to: withCopies(block.to) }));
  const uplinks = (plan.network.uplinks ?? []).map((uplink) => ({ ...uplink, members: withCopies(uplink.members) }));
  const network = { ...plan.network, links, uplinks };
  const delayOf = baseDelays({ network });
  return { delayed: links, delayMs: (from, to) => delayOf(from, to).meanMs, uplinks: uplinkByMember({ network }) };
}
