/**
 * The plan as it was executed. Some things are decided only during a run: who holds a role, when a gated fault starts,
 * and how long a graceful stop or an extended crash takes. The history records them, and analysis uses a plan that has
 * them as if they had been planned.
 */

import { addedBy, isGraceful, type PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { HistoryLine } from '../history.ts';
import type { Plan } from '../plan.ts';
import { retargetFault } from './role-targets.ts';

/** Whether the fault's window may differ from the planned one. */
export const hasOpenTimes = (fault: PlannedFault): boolean => isStep(fault) || fault.extendMs !== undefined;

const isStep = (fault: PlannedFault): boolean => fault.after !== undefined || isGraceful(fault);

/**
 * Crashes and the load are extended in steps of this length. A smaller difference from the plan is the controller's
 * lateness.
 */
export const EXTENSION_STEP_MS = 250;

const extendedMs = (plannedMs: number, actualMs = plannedMs): number =>
  actualMs - plannedMs < EXTENSION_STEP_MS ? plannedMs : actualMs;

/** Whether a run of the plan decides anything that the analysis needs. */
export function hasOpenDecisions({ faults }: Pick<Plan, 'faults'>): boolean {
  return faults.some((fault) => fault.role !== undefined || hasOpenTimes(fault));
}

/** Whether `executedPlan` reads this line. */
export const isDecision = (line: HistoryLine): boolean => line.type === 'fault' || isHeal(line);

const isHeal = (line: HistoryLine): boolean => line.type === 'phase' && line.phase === 'heal';

/**
 * Returns a function that takes the history line by line, and returns true at the line after which nothing is left to
 * decide.
 */
export function awaitDecisions({ faults }: Pick<Plan, 'faults'>): (line: HistoryLine) => boolean {
  if (faults.some(hasOpenTimes)) return isHeal;
  let unresolved = faults.filter(({ role }) => role !== undefined).length;
  return (line) => line.type === 'fault' && line.found !== undefined && --unresolved === 0;
}

/** Returns the plan with the decisions in these lines. Without the heal among them, undecided times stay as planned. */
export function executedPlan(plan: Plan, lines: Iterable<HistoryLine>): Plan {
  if (!hasOpenDecisions(plan)) return plan;
  const holders = new Map<string, readonly string[]>();
  const times = { start: new Map<string, number>(), end: new Map<string, number>() };
  let healedMs: number | undefined;
  for (const line of lines) {
    // A live analysis starts at the heal, so later lines must not matter.
    if (line.type === 'phase' && isHeal(line)) healedMs ??= Math.floor(line.time / NS_PER_MS);
    if (line.type !== 'fault' || healedMs !== undefined) continue;
    times[line.event].set(line.fault, Math.floor(line.time / NS_PER_MS));
    if (line.found !== undefined) holders.set(line.fault, line.found);
  }
  const isHealed = healedMs !== undefined;
  const mayExtend = [plan.closing, ...plan.faults].some(({ extendMs }) => extendMs !== undefined);
  const healAtMs = extendedMs(plan.closing.healAtMs, mayExtend ? healedMs : undefined);
  const isSkipped = ({ id, after }: PlannedFault): boolean => isHealed && after !== undefined && !times.start.has(id);
  const withTimes = (fault: PlannedFault): PlannedFault => {
    const startMs = times.start.get(fault.id);
    if (!hasOpenTimes(fault) || startMs === undefined) return fault;
    if (!isStep(fault)) return { ...fault, untilMs: extendedMs(fault.untilMs, times.end.get(fault.id) ?? healedMs) };
    const atMs = Math.min(startMs, healAtMs - 1);
    return { ...fault, atMs, untilMs: Math.max(atMs + 1, Math.min(times.end.get(fault.id) ?? healAtMs, healAtMs)) };
  };
  const faults = plan.faults
    .filter((fault) => !isSkipped(fault))
    .map((fault) => withTimes(retargetFault(fault, holders.get(fault.id) ?? [], plan)));
  const loadEndMs = plan.closing.healAtMs;
  const closing = healAtMs === loadEndMs ? plan.closing : { ...plan.closing, healAtMs, loadEndMs };
  const skipped = plan.faults.filter(isSkipped);
  const starts = addedBy([...faults, ...skipped.map((fault) => ({ ...fault, atMs: healAtMs }))]);
  const members = plan.members.map((member) => ({ ...member, startAtMs: starts.get(member.name) ?? member.startAtMs }));
  return { ...plan, members, faults, closing, ...(skipped.length > 0 && { skipped }) };
}
