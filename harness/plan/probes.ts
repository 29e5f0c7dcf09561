/** Adds availability probes to a plan. Searches and capacity estimates do without them. */

import { declarationOf } from '../../domain/model/claims/declarations.ts';
import type { Plan, PlannedProbes } from '../../domain/model/plan.ts';
import { initialSize } from '../../domain/model/plans/added-members.ts';
import { servingMembers } from '../../domain/model/plans/groups.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { keyCountOf } from '../../workloads/register.ts';

const EVERY_MS = 100;
/** Probes that cause traffic count as load, so they begin only shortly before the first fault. */
const LEAD_MS = { dense: 2200, sparse: 700 };
/** In a larger cluster only this many members are probed. */
const MAX_MEMBERS = 16;
/** Keys per member if the shards are not declared. A real system has to serve each; a dry run costs almost nothing. */
const SYSTEM_KEYS = 4;
const MIN_DRY_RUN_KEYS = 8;

/**
 * Probes each protocol that runs the `register` workload. On an attached cluster, choosing that workload is what allows
 * writes.
 */
export function withProbes(plan: Plan, protocols: readonly AnyDeclaration[]): Plan {
  const members = Math.min(MAX_MEMBERS, servingMembers(plan).length);
  // Together the members probe every key that clients use, so no shard with clients is missed.
  const dryRunKeys = Math.max(MIN_DRY_RUN_KEYS, Math.ceil(keyCountOf(plan.operations.length) / members));
  const channels = plan.channels.flatMap((planned): PlannedProbes['channels'] => {
    const { name: channel, system, settings } = planned;
    const { probing = {} } = declarationOf(planned, protocols) ?? {};
    const hasKeys = plan.workloads.some((load) => load.channel === channel && load.name === 'register');
    if (!hasKeys || probing === false) return [];
    const addsTraffic = system === true && probing.addsNoTraffic !== true;
    // A run without faults is the one that measures bandwidth, so it must carry no traffic of probes.
    if (addsTraffic && plan.faults.length === 0) return [];
    const cost = { ...(addsTraffic && { addsTraffic }), ...(system === true && { isPaced: system }) };
    const shards = probing.shards?.(settings, initialSize(plan));
    if (shards !== undefined) return [{ channel, keys: shards, coversShards: true, ...cost }];
    const keys = probing.answersLocally === true ? 1 : system === true ? SYSTEM_KEYS : dryRunKeys;
    return [{ channel, keys, ...cost, ...(system === true && { isSparse: true }) }];
  });
  if (channels.length === 0) return plan;
  const costly = channels.find(({ addsTraffic }) => addsTraffic);
  const lead = costly && { leadMs: LEAD_MS[costly.isSparse ? 'sparse' : 'dense'] };
  return { ...plan, probes: { everyMs: EVERY_MS, members, ...lead, channels } };
}
