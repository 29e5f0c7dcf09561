/** The plan's network as the kernel applies it to a real system. hearsay's member program applies its own. */
import type { BaseLink, Plan } from '../../harness/model/plan.ts';
import { isShaped, uplinkByMember } from '../../harness/model/plans/network.ts';
import { nonMembersOf } from '../../harness/model/plans/non-members.ts';

export interface KernelNetwork {
  /** The blocks of links that have a delay. */
  readonly delayed: readonly BaseLink[];
  /** One-way. From a member to itself, it is the delay to a peer in the same blocks. */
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
    .filter(({ latencyMs }) => latencyMs > 0)
    .map((block) => ({ ...block, from: withCopies(block.from), to: withCopies(block.to) }));
  const uplinks = (plan.network.uplinks ?? []).map((uplink) => ({ ...uplink, members: withCopies(uplink.members) }));
  const network = { ...plan.network, uplinks };
  const sides = links.map(({ from, to, latencyMs }) => ({ from: new Set(from), to: new Set(to), latencyMs }));
  const delayMs = (from: string, to: string): number =>
    sides.reduce((sum, side) => (side.from.has(from) && side.to.has(to) ? sum + side.latencyMs : sum), 0);
  return { delayed: links, delayMs, uplinks: uplinkByMember({ network }) };
}
