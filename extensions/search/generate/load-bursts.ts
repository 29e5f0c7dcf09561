/**
 * Bursty load: the full rate around faults that need operations in flight, and elsewhere short bursts that average to
 * the base rate. Messages dominate a trial's run time, so this drops those that no fault would affect.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { needsLoad, type PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { isStormFault } from './restart-storm.ts';

/** How long before and after a fault that needs load the full rate is kept. */
const BEFORE_MS = 500;
const AFTER_MS = 1000;
/** A longer fault gets the full rate only for this long. If it has had no effect by then, it never will. */
const MAX_BUSY_MS = 3000;
/**
 * Long enough to keep conflicting operations, which are milliseconds apart, in one burst. Short enough that a
 * fault-free second has several bursts.
 */
const BURST_MS = 50;

const needsFullRate = (fault: PlannedFault): boolean => needsLoad(fault.type) || isStormFault(fault);

/**
 * Thins each workload to its rate in `baseRates` (operations per second over all members, by workload name), except
 * around faults that need load.
 */
export function withLoadBursts(plan: Plan, baseRates: ReadonlyMap<string, number>, seed: string): Plan {
  const windows = plan.faults
    .filter(needsFullRate)
    .map(({ atMs, untilMs }) => [atMs - BEFORE_MS, Math.min(untilMs, atMs + MAX_BUSY_MS) + AFTER_MS]);
  const random = split(seed, 'busy moments');
  const rolls = Array.from({ length: Math.ceil(plan.closing.healAtMs / BURST_MS) }, () => random.next());
  const keptFractions = new Map(
    plan.workloads.map(({ name, ratePerSecond }) => [name, (baseRates.get(name) ?? ratePerSecond) / ratePerSecond]),
  );
  const operations = plan.operations.filter(
    ({ atMs, workload }) =>
      (rolls[Math.floor(atMs / BURST_MS)] ?? 0) < (keptFractions.get(workload) ?? 1) ||
      windows.some(([fromMs = 0, untilMs = 0]) => atMs >= fromMs && atMs < untilMs),
  );
  return operations.length === 0 ? plan : { ...plan, operations };
}
