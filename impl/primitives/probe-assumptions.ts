/** Every guarantee of a probing membership protocol assumes that a healthy round trip fits in one probe interval. */
import type { Claim, Conditions } from '../protocol.ts';
import { seedlessExemptions } from './membership-protocol.ts';
import { driftExemptions, driftOutOfModelReason } from './timer-drift.ts';

interface ProbeTiming {
  readonly probeTimeoutMs: number;
  readonly probeIntervalMs: number;
}

/** Returns why a plan is outside a probing protocol's fault model, or undefined if it is inside. */
export function probingOutOfModelReason(settings: ProbeTiming, conditions: Conditions): string | undefined {
  return driftOutOfModelReason(conditions) ?? whyProbesTimeOut(settings, conditions);
}

export function whyProbesTimeOut(settings: ProbeTiming, conditions: Conditions): string | undefined {
  const roundTripMs = 2 * (conditions.linkLatencyMs + conditions.schedulingMs);
  if (roundTripMs < settings.probeIntervalMs) return undefined;
  return (
    `a healthy round trip may take ${roundTripMs} ms, and a probe has ${settings.probeIntervalMs} ms: ` +
    'live members would be suspected repeatedly'
  );
}

/** The fault model of the claims that need every member to find the cluster. */
export const JOINING_FAULT_MODEL: Pick<Claim<ProbeTiming>, 'beyond' | 'exemptions'> = {
  beyond: whyProbesTimeOut,
  exemptions: (_, conditions, run) => [...driftExemptions(run), ...seedlessExemptions(conditions, run)],
};

/** Returns an error if the probe timeout leaves no time for indirect probes. */
export function probeTimeoutProblem({ probeTimeoutMs, probeIntervalMs }: ProbeTiming): string | undefined {
  if (probeTimeoutMs < probeIntervalMs) return undefined;
  return (
    `probeTimeoutMs (${probeTimeoutMs}) must be below probeIntervalMs (${probeIntervalMs}), ` +
    'so that indirect probes have time; about half of it is typical'
  );
}
