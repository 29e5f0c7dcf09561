/**
 * Liveness mode, as in TigerBeetle's simulator: only a random core of the members is healed. During the load all others
 * are permanently killed, paused or partitioned. The claims must then hold for the core alone.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { withDeadline } from '../../../harness/plan/make-plan.ts';
import type { Random } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { bothDirections } from './link-subsets.ts';

/** Probability of isolating no more members than quorum protocols tolerate. */
const TOLERABLE_P = 0.75;
/** By this time every member has joined, or tried to. */
const EARLIEST_MS = 900;

const ISOLATION_TYPES = ['kill', 'pause', 'partition'] as const;

/**
 * Switches a plan to liveness mode: a core of at least two members is healed, and at least one stays isolated. Needs
 * three or more members.
 */
export function withLivenessMode(plan: Plan, catalog: PlanCatalog, seed: string): Plan {
  const random = split(seed, 'core');
  const names = plan.members.map((member) => member.name);
  if (names.length < 3) return plan;
  const tolerable = Math.max(1, Math.floor((names.length - 1) / 3));
  const isolatedCount = 1 + random.int(random.next() < TOLERABLE_P ? tolerable : names.length - 2);
  const outside = new Set(random.sample(names, isolatedCount));
  const core = names.filter((name) => !outside.has(name));
  const isolations = names
    .filter((name) => outside.has(name))
    .map((name, index) => isolation(`outside-${index + 1}`, name, core, plan.closing.healAtMs, random));
  const changed = { ...plan, faults: [...plan.faults, ...isolations], closing: { ...plan.closing, core } };
  // Time bounds are longer when members are lost, so recompute the deadline.
  return withDeadline(changed, catalog.protocols);
}

function isolation(id: string, name: string, core: readonly string[], healAtMs: number, random: Random): PlannedFault {
  // Isolate after startup: a member that never started does not count as lost.
  const atMs = EARLIEST_MS + random.int(Math.max(1, healAtMs - EARLIEST_MS));
  const window = { id, origin: 'outside', atMs, untilMs: healAtMs };
  const faultType = ISOLATION_TYPES[random.int(ISOLATION_TYPES.length)];
  if (faultType === 'kill') return { type: 'kill', ...window, targets: [name], restart: 'never' };
  if (faultType === 'pause') return { type: 'pause', ...window, targets: [name] };
  return { type: 'partition', ...window, shape: 'outside', cuts: bothDirections([name], core) };
}
