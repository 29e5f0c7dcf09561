/** Translates a plan's network for the kernel. */

import type { Plan } from '../../../domain/model/plan.ts';
import { isShaped, uplinkByMember } from '../../../domain/model/plans/network.ts';
import { nonMembersOf } from '../../../domain/model/plans/non-members.ts';
import type { KernelNetwork } from '../../../nemesis/linux/network.ts';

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
