/**
 * The runs in a capacity directory of any version. No version stored the phases of a run, so they follow from its plan:
 *
 *     version 1:  warm-up and shift | steady state | down | restart
 *     later:      warm-up | steady state | (read-back) | gap and shift | down | restart | (drain | idle)
 */

import type { Plan } from '../../domain/model/plan.ts';
import type { PhasedPlan, RunSpec, SystemPhases } from '../capacity/run-spec.ts';

/** Either file marks a run as finished. */
export const FINISHED_MARKERS = ['finished.txt', 'build.txt'] as const;

const GAP_MS = 2000;
const DRAIN_MS = 5000;
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

const shiftOf = (run: number, windowMs: number): number => Math.floor(((run * GOLDEN_RATIO) % 1) * windowMs);

/** `text` is that of the version file, which version 1 lacks. */
export const capacityVersionOf = (text: string | undefined): number => Number(text ?? 1);

export interface StoredCapacityRun {
  readonly version: number;
  /** Counts from 1. */
  readonly run: number;
  /** As the path of the run states it. */
  readonly spec: RunSpec;
  readonly plan: Plan;
}

/** What the system and its settings decide, and a plan does not show. */
export interface SystemTimes {
  /** Those of a new run. Only the warm-up, and the phases that the stored run lacks, are taken from them. */
  readonly phases: SystemPhases;
  /** The longest timer that the adapter declares. */
  readonly declaredMs: number;
  /** The factor by which the interval of full-state syncs has grown at this size. */
  readonly syncScale: number;
}

/** The paths of version 1 do not state the rate. */
export function migrateRunSpec({ version, spec, plan }: StoredCapacityRun): RunSpec {
  if (version > 1) return spec;
  const rates = new Set(plan.workloads.flatMap((each) => (each.name === 'membership' ? [] : each.ratePerSecond)));
  return { ...spec, ratePerSecond: (rates.size === 1 && [...rates][0]) || undefined };
}

export function migratePhases({ version, run, spec, plan }: StoredCapacityRun, times: SystemTimes): PhasedPlan {
  if (spec.kind === 'catch-up') return { plan, phases: times.phases, windows: {}, latencyWindows: {} };
  const crash = plan.faults.find(({ type }) => type === 'host-failure' || type === 'kill');
  const { healAtMs } = plan.closing;
  const readsFromMs = plan.systemData?.readsFromMs;

  let { warmUpMs } = times.phases;
  let [fromMs, untilMs] = [warmUpMs, healAtMs - GAP_MS];
  if (version === 1 && crash !== undefined) {
    const timerMs = (crash.untilMs - crash.atMs) / 2;
    warmUpMs = timerMs * (1 + times.syncScale);
    [fromMs, untilMs] = [warmUpMs + shiftOf(run, timerMs), crash.atMs];
  } else if (readsFromMs !== undefined) untilMs = readsFromMs;
  else if (crash !== undefined) untilMs = crash.atMs - GAP_MS - shiftOf(run, times.declaredMs);
  // The idle phase is as long as the steady state.
  else if (spec.endsIdle) untilMs = (fromMs + healAtMs - GAP_MS - DRAIN_MS) / 2;

  const steadyMs = untilMs - fromMs;
  const idle = spec.endsIdle && ([healAtMs - steadyMs, healAtMs] as const);
  const endMs = idle ? idle[0] - DRAIN_MS : healAtMs;
  const events = crash && ({ crash: [crash.atMs, crash.untilMs], restart: [crash.untilMs, endMs] } as const);
  const ofCrash = crash && { downMs: crash.untilMs - crash.atMs, restartMs: endMs - crash.untilMs };
  return {
    plan,
    phases: { ...times.phases, warmUpMs, steadyMs, ...ofCrash },
    windows: { steady: [fromMs, untilMs], ...events, ...(idle && { idle }) },
    latencyWindows: { steady: [fromMs, untilMs + (readsFromMs === undefined ? 0 : steadyMs)], ...events },
  };
}
