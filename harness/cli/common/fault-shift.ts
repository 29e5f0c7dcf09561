/** How runs with `--baseline` get the baseline's fault times. */

import type { Summary } from '../../../domain/slo/summary.ts';
import { formatDuration } from '../../../util/format.ts';
import type { PlannedRuns, PlanSourceOptions } from '../../app/options/plan-from-options.ts';

/** Returns the window over which the runs shift their faults, or undefined if the subject's timers decide. */
export function faultShiftOf(
  { faultShift, plan }: PlanSourceOptions,
  baseline: Summary | undefined,
): number | undefined {
  return faultShift ?? (baseline === undefined || plan !== undefined ? undefined : (baseline.faultShiftMs ?? 0));
}

/** Returns a warning if the baseline's fault times do not cover the timers of the new runs; otherwise nothing. */
export function baselineShiftNote({ first, timerWindowMs = 0 }: PlannedRuns, { faultShiftMs = 0 }: Summary): string {
  if (first.faults.length === 0 || timerWindowMs <= faultShiftMs) return '';
  const covered = faultShiftMs === 0 ? 'one phase' : `only ${formatDuration(faultShiftMs)}`;
  const hint = `run the baseline again with --runs 10 --fault-shift ${timerWindowMs / 1000}s`;
  return `faults use the baseline's start times, which cover ${covered} of the longest timer; ${hint}\n`;
}
