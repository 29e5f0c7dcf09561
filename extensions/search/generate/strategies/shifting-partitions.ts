/**
 * Plans for consensus protocols: the cluster is repartitioned into two random groups about once per gossip round.
 * Proposers then reach different voters, and several ballots stay incomplete. In other plans a ballot finishes before
 * the next fault begins.
 */

import { isSystem } from '../../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../../harness/plan/check-plan.ts';
import { makePlan, withDeadline } from '../../../../harness/plan/make-plan.ts';
import type { SettingOverride } from '../../../../harness/plan/plan-request.ts';
import type { Random, Setting } from '../../../../impl/protocol.ts';
import type { LinkBlock } from '../../../../nemesis/contract/fault.ts';
import { PLAN_LIMITS } from '../../../../nemesis/contract/plan-limits.ts';
import type { PlannedFault } from '../../../../nemesis/registry.ts';
import { split } from '../../../../util/rng.ts';
import { bothDirections } from '../link-subsets.ts';
import { DEFAULT_TIME_MS, type Draw, hasRole, type Strategy, type Target } from '../target.ts';

/**
 * Three members expose a vote-counting bug in the fewest steps, although that is below the default minimum of a search.
 */
const NODES = [3, 3, 3, 5] as const;
const DEFAULT_MIN_NODES = 4;
const TIME_MS = 6000;
/** By this time every member has joined. */
const EARLIEST_MS = 900;
/** About one gossip round with quick settings. */
const PERIODS_MS = [25, 30, 35] as const;
/** A high rate: each consensus instance is another opportunity for a bug, and is cheaper than another plan. */
const RATE_PER_SECOND = 60;

export const shiftingPartitions: Strategy = {
  name: 'shifting-partitions',
  weight: (target) => (hasRole(target, 'consensus') && !target.subjects.some(isSystem) ? 0.25 : 0),
  stream: 'shifts',
  plan: shiftingPartitionsPlan,
};

function shiftingPartitionsPlan(target: Target, { seed }: Draw): Plan {
  const { protocols, catalog, ratePerSecond = RATE_PER_SECOND } = target;
  const [[min, max], [shortest, longest]] = [target.nodes, target.timeMs ?? DEFAULT_TIME_MS];
  const random = split(seed, 'shifting groups');
  const preferred = NODES[random.int(NODES.length)] ?? 3;
  const timeMs = Math.max(shortest, Math.min(longest, TIME_MS));
  const nodes = min === DEFAULT_MIN_NODES ? Math.min(max, preferred) : Math.max(min, Math.min(max, preferred));
  const overrides = shortestWaits(protocols, catalog);
  const request = { seed, protocols, ratePerSecond, timeMs, nodes, overrides, faults: [] };
  const plan = makePlan({ ...request, profile: 'quick' }, catalog);
  const names = plan.members.map(({ name }) => name);
  const periodMs = PERIODS_MS[random.int(PERIODS_MS.length)] ?? 30;
  const faults: PlannedFault[] = [];
  const maxFaults = Math.min(PLAN_LIMITS.faults, Math.floor(PLAN_LIMITS.faultNames / (2 * names.length)));
  const untilMs = Math.min(plan.closing.healAtMs, EARLIEST_MS + maxFaults * periodMs);
  for (let atMs = EARLIEST_MS; atMs + periodMs <= untilMs; atMs += periodMs) {
    const window = { id: `shift-${faults.length + 1}`, atMs, untilMs: atMs + periodMs };
    faults.push({ type: 'partition', ...window, shape: 'random', cuts: randomBipartition(names, random) });
  }
  return withDeadline({ ...plan, faults }, catalog.protocols);
}

/**
 * Sets each setting that lists `alternatives` to the first, shortest one, so that ballots preempt each other; the
 * default computed waits keep proposers apart.
 */
function shortestWaits(protocols: readonly string[], { protocols: declarations }: PlanCatalog): SettingOverride[] {
  return declarations.flatMap(({ name, settings }) => {
    if (!protocols.includes(name)) return [];
    return Object.entries<Setting<unknown>>(settings).flatMap(([key, { alternatives }]) => {
      const shortest = alternatives?.[0];
      return shortest === undefined ? [] : [{ protocol: name, key, text: String(shortest) }];
    });
  });
}

function randomBipartition(names: readonly string[], random: Random): LinkBlock[] {
  const chosen = new Set(random.sample(names, 1 + random.int(names.length - 1)));
  const [one, other] = [names.filter((name) => chosen.has(name)), names.filter((name) => !chosen.has(name))];
  return bothDirections(one, other);
}
