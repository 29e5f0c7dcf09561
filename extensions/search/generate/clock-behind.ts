/**
 * Restarts a member with its clock set back, as on a machine without a clock battery or a VM restored from a snapshot.
 * A client then repeats the member's last write with a new value. The member's timestamps must continue from its
 * persisted state. Independently generated faults rarely coincide like this, and almost never with a client operation.
 */

import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { withDeadline } from '../../../harness/plan/make-plan.ts';
import { byzantineOn, endsProcesses, isPermanent, losesState, type PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';

/** Further back than the member's uptime, so the clock shows a time before the member started. */
const SKEW_MS = -3_600_000;
/** Maximum time that the clock stays skewed after the restart. */
const MAX_SKEWED_MS = 3000;
/** Maximum delay from the restart to the repeated write, so that the member has often not yet heard from its peers. */
const MAX_WRITE_DELAY_MS = 100;

/**
 * Sets a member's clock back at one of the plan's restarts with state. A plan without such a restart is returned
 * unchanged.
 */
export function withClockBehind(plan: Plan, catalog: PlanCatalog, seed: string): Plan {
  const random = split(seed, 'clock behind');
  const { healAtMs } = plan.closing;
  const keepsState = (fault: PlannedFault): boolean =>
    endsProcesses(fault) && !isPermanent(fault) && !losesState(fault);
  const restarts = plan.faults.filter((fault) => keepsState(fault) && fault.untilMs + MAX_WRITE_DELAY_MS < healAtMs);
  const restart = restarts[random.int(Math.max(1, restarts.length))];
  const last = restart === undefined ? undefined : lastWrite(plan, restart);
  if (restart === undefined || last === undefined) return plan;
  const { atMs, untilMs } = restart;
  const window = { atMs, untilMs: Math.min(healAtMs, untilMs + MAX_WRITE_DELAY_MS + random.int(MAX_SKEWED_MS)) };
  const targets = [last.member];
  const fault: PlannedFault = { type: 'clock-skew', id: 'clock-behind', targets, skewMs: SKEW_MS, ...window };
  const id = 1 + Math.max(...plan.operations.map((operation) => operation.id));
  const repeated = { ...last, id, atMs: untilMs + 1 + random.int(MAX_WRITE_DELAY_MS) };
  const operations = [...plan.operations, repeated].sort((a, b) => a.atMs - b.atMs);
  return withDeadline({ ...plan, operations, faults: [...plan.faults, fault] }, catalog.protocols);
}

/**
 * Returns the last write sent to one of the fault's targets before the fault, with a new value because written values
 * must be unique. Skips Byzantine members, whose state is not checked.
 */
function lastWrite({ faults, operations }: Plan, fault: PlannedFault): PlannedOperation | undefined {
  const targets = 'targets' in fault ? fault.targets : [];
  for (const operation of operations.filter(({ atMs }) => atMs < fault.atMs).reverse()) {
    const { channel, member, value } = operation;
    if (!targets.includes(member) || typeof value !== 'object' || value === null || !('value' in value)) continue;
    if (typeof value.value !== 'string' || byzantineOn(faults, channel).has(member)) continue;
    return { ...operation, value: { ...value, value: `${value.value}+` } };
  }
  return undefined;
}
