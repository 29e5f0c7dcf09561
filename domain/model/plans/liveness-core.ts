/**
 * Plans that heal only a core of members (liveness mode, in TigerBeetle's simulator). Faults on core members, or on
 * links between them, end at the heal; all others last until the end. By then every non-core member is isolated, so the
 * core must treat it as crashed.
 */

import { containsLink, type LinkBlock, linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { byzantineBehaviourOf, isFullPartition, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import type { PlanWithoutOps } from '../plan.ts';

/** Cached per plan: plans are immutable, and this is called often. */
const nonCoreCache = new WeakMap<PlanWithoutOps, readonly string[]>();

/**
 * Returns the members outside the liveness core (those that are never healed), in plan order. Empty if everything
 * heals.
 */
export function nonCoreMembers(plan: PlanWithoutOps): readonly string[] {
  const { core } = plan.closing;
  if (core === undefined) return [];
  let nonCore = nonCoreCache.get(plan);
  if (nonCore === undefined) {
    nonCore = plan.members.map(({ name }) => name).filter((name) => !core.includes(name));
    nonCoreCache.set(plan, nonCore);
  }
  return nonCore;
}

/**
 * Whether the fault continues after the heal, which repairs only the `core` members. Always false for Byzantine
 * behaviour.
 */
export function outlastsHeal({ closing }: PlanWithoutOps, fault: PlannedFault): boolean {
  const { core, healAtMs } = closing;
  if (core === undefined || fault.untilMs < healAtMs) return false;
  if (fault.role !== undefined || byzantineBehaviourOf(fault) !== undefined) return false;
  const links = linksOf(fault);
  if (links === undefined) return !targetsOf(fault).some((name) => core.includes(name));
  if (links === 'all') return core.length < 2;
  return !links.some((block) => linksWithin(block, core));
}

function linksWithin({ from, to }: LinkBlock, core: readonly string[]): boolean {
  return from.some(
    (sender) => core.includes(sender) && to.some((receiver) => receiver !== sender && core.includes(receiver)),
  );
}

/**
 * Returns the non-core members that this fault alone isolates permanently. After a partition, another non-core member
 * may still relay their messages until it is isolated too.
 */
export function isolatedBy(plan: PlanWithoutOps, fault: PlannedFault): readonly string[] {
  if (!outlastsHeal(plan, fault)) return [];
  const action = processOf(fault)?.action;
  if (action === 'kill' || action === 'pause') return targetsOf(fault);
  const links = linksOf(fault);
  if (links === undefined || !isFullPartition(fault)) return [];
  const core = plan.closing.core ?? [];
  return nonCoreMembers(plan).filter((name) =>
    core.every((other) => containsLink(links, name, other) && containsLink(links, other, name)),
  );
}

/**
 * Returns the time from which all members outside the healed core are isolated, or 0 if everything heals. `startOf`
 * returns a fault's start time in any unit, or Infinity if it has not started.
 */
export function coreIsolatedSince(plan: PlanWithoutOps, startOf: (fault: PlannedFault) => number): number {
  const since = new Map(nonCoreMembers(plan).map((name) => [name, Number.POSITIVE_INFINITY]));
  if (since.size === 0) return 0;
  for (const fault of plan.faults) {
    for (const name of isolatedBy(plan, fault)) {
      since.set(name, Math.min(since.get(name) ?? Number.POSITIVE_INFINITY, startOf(fault)));
    }
  }
  return Math.max(...since.values());
}
