/**
 * The plan of one run of `capacity --system`. Its phases follow each other like this:
 *
 *     warm-up | steady state | (read-back) | gap and shift | down | restart | (drain | idle)
 *
 * Costs are measured in the steady state. Reading writes back costs CPU time, and may cost traffic, so a system whose
 * writes are timed gets a second phase of the same length for that. A run without a crash has no phases from
 * the shift to the restart. The idle phase comes last, when the state is written and the code is warm.
 */
import type { Plan } from '../../domain/model/plan.ts';
import { PRELOAD_VALUE_BYTES } from '../../nemesis/contract/plan-limits.ts';
import { withDeadline } from '../plan/make-plan.ts';
import { withCatchUp } from './catch-up.ts';
import { withCrash } from './crash.ts';
import { loadPlan, withoutLoadFrom } from './load-plan.ts';
import { withEvenLoad } from './network.ts';
import type { PhasedPlan, RunSpec, SystemPhases, SystemSetup } from './run-spec.ts';
import { GAP_MS, phasesOf, shiftOf, timersOf } from './system-phases.ts';

const MAX_TRANSFER_MS = 60_000;
/** From the last operation to the idle phase, for retransmissions to end. */
const DRAIN_MS = 5000;

/** What the two kinds of run are planned from. */
interface Draft {
  readonly phases: SystemPhases;
  /** A short plan of the run, for what does not depend on its length. */
  readonly sample: Plan;
  /** Plans a load of this length. */
  loadFor(timeMs: number): Plan;
}

/**
 * `run` counts from 1. A plan does not depend on the number of runs, so that more can be added later. Throws a
 * UserError.
 */
export function systemPlan(setup: SystemSetup, spec: RunSpec, seed: string, run: number): PhasedPlan {
  const timers = timersOf(setup, spec.members);
  const loadFor = (timeMs: number): Plan => loadPlan(setup, spec, seed, timeMs);
  const sample = withCrash(loadFor(3000), 1000, 2000);
  const draft = { phases: phasesOf(setup, spec, timers, sample), sample, loadFor };
  const planned = spec.kind === 'catch-up' ? catchUpRun(draft) : loadRun(draft, spec, shiftOf(run, timers.declaredMs));
  return { ...planned, plan: withDeadline(planned.plan, [setup.subject.only]) };
}

function loadRun({ phases, sample, loadFor }: Draft, spec: RunSpec, shiftMs: number): PhasedPlan {
  const readsBack = sample.systemData?.readsPerSecond !== undefined;
  const steadyFromMs = phases.warmUpMs;
  const steadyUntilMs = steadyFromMs + phases.steadyMs;
  const timedUntilMs = steadyUntilMs + (readsBack ? phases.steadyMs : 0);
  const crashAtMs = timedUntilMs + GAP_MS + shiftMs;
  const restartAtMs = crashAtMs + phases.downMs;
  const hasCrash = spec.kind === 'crash';
  const endMs = hasCrash ? restartAtMs + phases.restartMs : timedUntilMs + GAP_MS;

  const idle = spec.endsIdle ? ([endMs + DRAIN_MS, endMs + DRAIN_MS + phases.steadyMs] as const) : undefined;

  const loaded = idle ? withoutLoadFrom(endMs, loadFor(idle[1])) : loadFor(endMs);
  let plan = withEvenLoad(loaded, spec.isInTurns ? [0, 0] : [steadyFromMs, steadyUntilMs]);
  if (readsBack && plan.systemData) plan = { ...plan, systemData: { ...plan.systemData, readsFromMs: steadyUntilMs } };
  if (hasCrash) plan = withCrash(plan, crashAtMs, restartAtMs);

  const events = hasCrash ? ({ crash: [crashAtMs, restartAtMs], restart: [restartAtMs, endMs] } as const) : {};
  return {
    plan,
    phases,
    windows: { steady: [steadyFromMs, steadyUntilMs], ...events, ...(idle && { idle }) },
    latencyWindows: { steady: [steadyFromMs, timedUntilMs], ...events },
  };
}

/** The preloaded state crosses the network twice: to all members before the crash, and to the victim afterwards. */
function catchUpRun({ phases, sample, loadFor }: Draft): PhasedPlan {
  const transferMs = transferMsOf(sample);
  const crashAtMs = phases.warmUpMs + transferMs;
  const restartAtMs = crashAtMs + phases.downMs;
  const plan = withCatchUp(loadFor(restartAtMs + phases.restartMs + transferMs), crashAtMs, restartAtMs);
  return { plan, phases, windows: {}, latencyWindows: {} };
}

/** Returns how long the slowest uplink needs for the preloaded values, up to a limit. */
function transferMsOf({ preload, network: { uplinks = [] } }: Plan): number {
  const bits = 8 * PRELOAD_VALUE_BYTES * (preload?.keys ?? 0);
  return Math.min(MAX_TRANSFER_MS, 1000 * Math.ceil(bits / Math.min(...uplinks.map((each) => each.bitsPerSecond))));
}
