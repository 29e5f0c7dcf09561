/** Every guarantee of a probing membership protocol assumes that a healthy round trip fits in one probe interval. */
import type { Conditions } from '../protocol.ts';
import { whySeedlessIsLost } from './membership-protocol.ts';
import { driftOutOfModelReason } from './timer-drift.ts';

interface ProbeTiming {
  readonly probeTimeoutMs: number;
  readonly probeIntervalMs: number;
}

/** Returns why a plan is outside a probing protocol's fault model, or undefined if it is inside. */
export function probingOutOfModelReason(settings: ProbeTiming, conditions: Conditions): string | undefined {
  const drift = driftOutOfModelReason(conditions);
  if (drift !== undefined) return drift;
  const roundTripMs = 2 * (conditions.linkLatencyMs + conditions.schedulingMs);
  if (roundTripMs < settings.probeIntervalMs) return undefined;
  return (
    `a healthy round trip may take ${roundTripMs} ms, and a probe has ${settings.probeIntervalMs} ms: ` +
    'live members would be suspected repeatedly'
  );
}

/** Like `probingOutOfModelReason`, for the claims that need every member to find the cluster. */
export function joiningOutOfModelReason(settings: ProbeTiming, conditions: Conditions): string | undefined {
  return probingOutOfModelReason(settings, conditions) ?? whySeedlessIsLost(conditions);
}

/** Returns an error if the probe timeout leaves no time for indirect probes. */
export function probeTimeoutProblem({ probeTimeoutMs, probeIntervalMs }: ProbeTiming): string | undefined {
  if (probeTimeoutMs < probeIntervalMs) return undefined;
  return (
    `probeTimeoutMs (${probeTimeoutMs}) must be below probeIntervalMs (${probeIntervalMs}), ` +
    'so that indirect probes have time; about half of it is typical'
  );
}
