/**
 * The plan as it was executed. Some things are decided only during a run: who holds a role, when a chained fault starts,
 * and how long a graceful stop, an extended crash or a dependency's restart takes. The history records them, and
 * analysis uses a plan that has them as if they had been planned.
 */

import { withLinks } from '../../../nemesis/contract/fault.ts';
import { serverActionOf } from '../../../nemesis/dependency.ts';
import { addedBy, isGraceful, type PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { FaultLine, HistoryLine } from '../history.ts';
import type { Plan } from '../plan.ts';
import { retargetFault } from './role-targets.ts';
import { stepsByFault } from './steps.ts';

/** Whether the fault's window may differ from the planned one. */
export const hasOpenTimes = (fault: PlannedFault): boolean => isChainedOrGraceful(fault) || mayDelayHeal(fault);

const mayDelayHeal = (fault: PlannedFault): boolean => fault.extendMs !== undefined || serverActionOf(fault) === 'kill';

const isChainedOrGraceful = (fault: PlannedFault): boolean => fault.after !== undefined || isGraceful(fault);

/**
 * Crashes and the load are extended in steps of this length. A smaller difference from the plan is the controller's
 * lateness.
 */
export const EXTENSION_STEP_MS = 250;

const extendedMs = (plannedMs: number, actualMs = plannedMs): number =>
  actualMs - plannedMs < EXTENSION_STEP_MS ? plannedMs : actualMs;

/** Whether a run of the plan decides anything that the analysis needs. */
export function hasOpenDecisions({ faults, steps }: Pick<Plan, 'faults' | 'steps'>): boolean {
  return steps !== undefined || faults.some((fault) => fault.role !== undefined || hasOpenTimes(fault));
}

/** Whether `executedPlan` reads this line. */
export const isDecision = (line: HistoryLine): boolean => line.type === 'fault' || isHeal(line);

const msOf = (line: { readonly time: number } | undefined) => line && Math.floor(line.time / NS_PER_MS);

const isHeal = (line: HistoryLine): boolean => line.type === 'phase' && line.phase === 'heal';

/**
 * Returns a function that takes the history line by line, and returns true at the line after which nothing is left to
 * decide.
 */
export function awaitDecisions({ faults, steps }: Pick<Plan, 'faults' | 'steps'>): (line: HistoryLine) => boolean {
  if (steps !== undefined || faults.some(hasOpenTimes)) return isHeal;
  let unresolved = faults.filter(({ role }) => role !== undefined).length;
  return (line) => line.type === 'fault' && line.found !== undefined && --unresolved === 0;
}

/** Returns the plan with the decisions in these lines. Without the heal among them, undecided times stay as planned. */
export function executedPlan(plan: Plan, lines: Iterable<HistoryLine>): Plan {
  if (!hasOpenDecisions(plan)) return plan;
  const events = { start: new Map<string, FaultLine>(), end: new Map<string, FaultLine>() };
  let healedMs: number | undefined;
  let lastMs: number | undefined;
  for (const line of lines) {
    // A live analysis starts at the heal, so later lines must not matter.
    if (line.type === 'phase' && isHeal(line)) healedMs ??= msOf(line);
    if (line.type !== 'fault' || healedMs !== undefined) continue;
    events[line.event].set(line.fault, line);
    lastMs = msOf(line);
  }
  const steps = stepsByFault(plan.steps);
  const stepsEndMs = plan.steps && (healedMs ?? lastMs);
  const mayExtend = plan.closing.extendMs !== undefined || plan.faults.some(mayDelayHeal);
  const healAtMs = stepsEndMs ?? extendedMs(plan.closing.healAtMs, mayExtend ? healedMs : undefined);
  const isSkipped = ({ id, after }: PlannedFault): boolean =>
    !events.start.has(id) && (stepsEndMs !== undefined || (healedMs !== undefined && after !== undefined));
  const withTimes = (fault: PlannedFault): PlannedFault => {
    const [startMs, endMs] = [events.start, events.end].map((byId) => msOf(byId.get(fault.id)));
    if (startMs === undefined) return fault;
    if (!isChainedOrGraceful(fault) && plan.steps === undefined)
      return hasOpenTimes(fault) ? { ...fault, untilMs: extendedMs(fault.untilMs, endMs ?? healedMs) } : fault;
    const atMs = Math.min(startMs, healAtMs - 1);
    return { ...fault, atMs, untilMs: Math.max(atMs + 1, Math.min(endMs ?? healAtMs, healAtMs)) };
  };
  const withVictims = (fault: PlannedFault): PlannedFault => {
    const { found = [], targets, links } = events.start.get(fault.id) ?? {};
    const select = steps.get(fault.id)?.select;
    if (select === undefined) return retargetFault(fault, found, plan);
    if (targets === undefined) return links === undefined ? fault : withLinks(fault, links);
    const role = 'members' in select ? select.members.role : undefined;
    return { ...fault, targets, ...(role !== undefined && { found: { role, members: targets } }) };
  };
  const faults = plan.faults.filter((fault) => !isSkipped(fault)).map((fault) => withTimes(withVictims(fault)));
  const loadEndMs = stepsEndMs ?? plan.closing.healAtMs;
  const closing = { ...plan.closing, healAtMs, ...(healAtMs !== loadEndMs && { loadEndMs }) };
  const skipped = plan.faults.filter(isSkipped);
  const starts = addedBy([...faults, ...skipped.map((fault) => ({ ...fault, atMs: healAtMs }))]);
  const members = plan.members.map((member) => ({ ...member, startAtMs: starts.get(member.name) ?? member.startAtMs }));
  return { ...plan, members, faults, closing, ...(skipped.length > 0 && { skipped }) };
}
