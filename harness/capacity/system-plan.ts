/** The plan of one run of `capacity --system`: a warm-up, the steady state, a crash, and the restart. */

import type { PlanOptions } from '../app/options/plan-from-options.ts';
import { planFromOptions, sharedWindowMs } from '../app/options/plan-from-options.ts';
import type { SystemConfig } from '../app/options/system-config.ts';
import type { SystemSubject } from '../app/subjects/subject.ts';
import type { Plan } from '../model/plan.ts';
import type { ScopedExpectation } from '../model/results/expectation.ts';
import { GOLDEN_RATIO } from '../plan/fault-shift.ts';
import { withDeadline } from '../plan/make-plan.ts';
import { withCrash } from './crash.ts';

/**
 * Polling a large cluster more often would load the host. It is the same at all sizes, so that its delay does not look
 * like growth.
 */
export const VIEW_EVERY_MS = 500;
/** Assumed for an adapter that declares no timer of over a second. */
const FALLBACK_TIMER_MS = 30_000;
const MIN_STEADY_MS = 60_000;
const MAX_RESTART_MS = 30_000;

export interface SystemSetup {
  readonly subject: SystemSubject;
  readonly config: SystemConfig | undefined;
  /** The expected failures of hearsay.yaml. */
  readonly expect?: readonly ScopedExpectation[] | undefined;
  /** `time` is the duration of the steady state. Without `workload`, clients only read views. */
  readonly options: Pick<PlanOptions, 'profile' | 'set' | 'workload' | 'rate' | 'time' | 'faults'>;
}

export interface SystemPhases {
  readonly warmUpMs: number;
  readonly steadyMs: number;
  readonly downMs: number;
  readonly restartMs: number;
  /** The system's longest timer, rounded up. */
  readonly timerMs: number;
}

/**
 * A periodic timer first fires after a random part of its period plus one period, and the steady state spans whole
 * periods.
 */
export function phasesOf({ subject, config, options }: SystemSetup, members: number): SystemPhases {
  const set = [...(config?.overrides ?? []), ...(options.set ?? [])];
  const windowMs = sharedWindowMs(subject, { ...options, members }, [set]);
  const timerMs = windowMs > 1000 ? windowMs : FALLBACK_TIMER_MS;
  const periodMs = timerMs * (subject.only.syncIntervalScale?.(members) ?? 1);
  return {
    timerMs,
    warmUpMs: timerMs + periodMs,
    steadyMs: options.time ?? Math.ceil(MIN_STEADY_MS / periodMs) * periodMs,
    downMs: 2 * timerMs,
    restartMs: Math.min(timerMs, MAX_RESTART_MS),
  };
}

/**
 * `run` counts from 1. A plan does not depend on the number of runs, so that more can be added later. Throws a
 * UserError.
 */
export function systemPlan(setup: SystemSetup, members: number, seed: string, run: number): Plan {
  const { subject, config, options } = setup;
  const { timerMs, warmUpMs, steadyMs, downMs, restartMs } = phasesOf(setup, members);
  // Each run crashes at another phase of the timers.
  const shiftMs = Math.floor(((run * GOLDEN_RATIO) % 1) * timerMs);
  const atMs = warmUpMs + shiftMs + steadyMs;
  const workload = [...new Set(['membership', ...(options.workload ?? [])])];
  const time = atMs + downMs + restartMs;
  const { probes: _, ...plan } = planFromOptions(subject, { ...options, members, seed, workload, time }, { config });
  const polling = { viewEveryMs: VIEW_EVERY_MS, closing: { ...plan.closing, pollEveryMs: 2 * VIEW_EVERY_MS } };
  return withDeadline({ ...withCrash(plan, atMs, atMs + downMs), ...polling }, [subject.only]);
}
