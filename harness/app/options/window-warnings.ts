/** Says before a run which properties its faults are too short for, and what would be long enough. */
import type { Plan } from '../../../domain/model/plan.ts';
import { stepsByFault } from '../../../domain/model/plans/steps.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { formatDuration, listed } from '../../../util/format.ts';
import { type ShortWindow, shortWindows, withExtendedCrashes } from '../../plan/check-windows.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { sufficientTimeMs } from '../../plan/run-length.ts';
import type { Subject } from '../subjects/subject.ts';

/** No default window is so small a part of the load that it needs more than this multiple of its own length. */
const MAX_TIME_FACTOR = 25;

/** How a plan was requested, unless it was read from a file. */
interface Origin {
  readonly request: PlanRequest;
  readonly hasExplicitTime: boolean;
}

export function windowWarnings(subject: Subject, plan: Plan, cluster: string, origin?: Origin): string[] {
  const short = shortWindows(plan, subject.registry.catalog.protocols, cluster);
  const steps = stepsByFault(plan.steps);
  return short.map((window) => {
    const step = steps.get(window.fault.id);
    if (step !== undefined) {
      const fix = `let one crash last ${Math.ceil(window.neededMs / 1000)}s, or put until: detected before its heal`;
      return `warning: ${describe(window, `the longest crash, in step ${step.step},`)}; ${fix}`;
    }
    const fix = origin === undefined ? planFix(subject, plan, window) : flagFix(subject, origin, window, cluster);
    return `warning: ${describe(window)}; ${fix}`;
  });
}

function describe({ property, fault, plannedMs, neededMs }: ShortWindow, name = fault.id): string {
  const [planned, needed] = [formatDuration(plannedMs), formatDuration(neededMs)];
  return property === 'detection'
    ? `${name} lasts ${planned}, and a late detection shows only after ${needed}`
    : `accuracy needs ${needed} without severe faults, and the load has ${planned}`;
}

function planFix({ registry, defaults }: Subject, plan: Plan, { property, fault, neededMs }: ShortWindow): string {
  if (property === 'accuracy')
    return `set closing.healAtMs to ${Math.ceil(plan.closing.healAtMs + 3 * neededMs)} in the plan`;
  if (defaults.hasFixedTimes)
    return `set its untilMs and closing.healAtMs to at least ${Math.ceil(fault.atMs + neededMs)}`;
  const extended = withExtendedCrashes(plan, registry.catalog.protocols).faults.find(({ id }) => id === fault.id);
  return `give it "extendMs": ${extended?.extendMs} in the plan`;
}

function flagFix(
  { choices, defaults }: Subject,
  { request, hasExplicitTime }: Origin,
  window: ShortWindow,
  cluster: string,
): string {
  const maxMs = Math.min(PLAN_LIMITS.timeMs, MAX_TIME_FACTOR * Math.max(window.neededMs, request.timeMs));
  const timeFor = (changed: PlanRequest): string | undefined => {
    const ms = sufficientTimeMs(changed, choices, window.property, maxMs, cluster);
    return ms === undefined ? undefined : `use --time ${ms % 60_000 === 0 ? `${ms / 60_000}m` : `${ms / 1000}s`}`;
  };
  const schedule = [request.faultEveryMs && '--fault-every', request.faultForMs && '--fault-for'].filter(
    (flag) => typeof flag === 'string',
  );
  const unscheduled = (): string | undefined => {
    const time =
      schedule.length === 0 ? undefined : timeFor({ ...request, faultEveryMs: undefined, faultForMs: undefined });
    return time && `${time} without ${listed(schedule)}`;
  };
  const fixed = [hasExplicitTime && '--time', request.faultForMs && '--fault-for'].filter(
    (flag) => typeof flag === 'string',
  );
  const mayExtend = window.property === 'detection' && defaults.hasFixedTimes !== true && fixed.length > 0;
  const fixes = [timeFor(request) ?? unscheduled(), mayExtend && `leave out ${listed(fixed)}`].filter(Boolean);
  return fixes.join(', or ') || `test ${window.property === 'detection' ? '--kill' : `--${window.fault.type}`} alone`;
}
