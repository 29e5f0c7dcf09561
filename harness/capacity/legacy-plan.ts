/**
 * The plans of a capacity directory of version 1. A stored run counts only if its plan is reproduced exactly, so nothing
 * here may change. Each run has the phases of an idle cluster, and a crash that directly follows the steady state.
 */

import type { Plan } from '../model/plan.ts';
import { withDeadline } from '../plan/make-plan.ts';
import { withCrash } from './crash.ts';
import { basePlan } from './load-plan.ts';
import { withEvenLoad } from './network.ts';
import type { PhasedPlan, RunSpec, SystemSetup } from './run-spec.ts';
import { idlePhases, shiftOf, steadyMsOf, timersOf } from './system-phases.ts';

export function legacyPlan(setup: SystemSetup, spec: RunSpec, seed: string, run: number): PhasedPlan {
  const timers = timersOf(setup, spec.members);
  const usual = idlePhases(timers);
  const phases = { ...usual, steadyMs: steadyMsOf(setup, spec, usual.steadyMs) };
  const steadyFromMs = phases.warmUpMs + shiftOf(run, timers.longestMs);
  const crashAtMs = steadyFromMs + phases.steadyMs;
  const restartAtMs = crashAtMs + phases.downMs;
  const endMs = restartAtMs + phases.restartMs;
  const windows = {
    steady: [steadyFromMs, crashAtMs],
    crash: [crashAtMs, restartAtMs],
    restart: [restartAtMs, endMs],
  } as const;
  const loaded = withEvenLoad(basePlan(setup, spec, seed, endMs), windows.steady);
  const plan = withDeadline(withCrash(loaded, crashAtMs, restartAtMs), [setup.subject.only]);
  return { plan: likeStoredPlan(plan, setup), phases, windows, latencyWindows: windows };
}

/** Several releases wrote version 1. Leaves out what the one that wrote this directory did not have. */
function likeStoredPlan(plan: Plan, { legacyDirectory }: SystemSetup): Plan {
  const stored = legacyDirectory?.planText;
  if (!stored) return plan;
  const storedHas = (name: string): boolean => stored.includes(`"${name}"`);
  const older = storedHas('tracksProcesses') ? plan : { ...plan, mayOverload: undefined };
  if (!storedHas('kill-1')) return older;
  // The oldest runs crash a member with a kill, and not with a host failure. They read no data back.
  const faults = older.faults.map((fault) =>
    fault.type === 'host-failure' ? { ...fault, id: 'kill-1', type: 'kill' as const } : fault,
  );
  return { ...older, faults, systemData: undefined };
}
