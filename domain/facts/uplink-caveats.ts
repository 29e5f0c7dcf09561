/** Says when a run's figures are those of its uplinks. */

import type { EffectCounts } from '../../nemesis/contract/effects.ts';
import { uplinkKeyOf } from '../../nemesis/contract/uplinks.ts';
import { names } from '../../util/format.ts';
import type { Plan } from '../model/plan.ts';
import type { CheckContext } from './checker.ts';

/** Returns how many packets the kernel's uplinks dropped. Modelled uplinks report theirs in traffic lines. */
export const kernelUplinkDrops = ({ members }: Pick<Plan, 'members'>, counts: EffectCounts | undefined): number =>
  members.reduce((sum, { name }) => sum + (counts?.[uplinkKeyOf(name)]?.[1] ?? 0), 0);

/** They hold no counts, so that a series of runs shows each once. */
export function uplinkCaveats({ plan, facts, timeline }: CheckContext): string[] {
  if (plan.network.uplinks === undefined) return [];
  const full = timeline.uplinks.limiting(0, timeline.healedAt ?? timeline.lastTime);
  const hasDropped = facts.traffic.dropped.has('uplink') || kernelUplinkDrops(plan, facts.effects) > 0;
  return [
    ...(full.length > 0 ? [`the uplink of ${names(full)} was full for most of the load, which adds to latencies`] : []),
    ...(hasDropped ? ["full uplinks dropped packets; a run's report has their number"] : []),
  ];
}
