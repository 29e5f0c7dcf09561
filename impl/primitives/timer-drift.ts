/** How timer drift affects guarantees: up to a limit, it only stretches the time bounds. */
import type { Conditions, Exemption, RunEvidence } from '../protocol.ts';

/** Maximum timer drift in the fault model of membership protocols. */
const MAX_TIMER_DRIFT = 0.5;

export function driftOutOfModelReason({ timerDrift }: Pick<Conditions, 'timerDrift'>): string | undefined {
  if (timerDrift <= MAX_TIMER_DRIFT) return undefined;
  return `timers drift by ${timerDrift}; the guarantee covers at most ${MAX_TIMER_DRIFT}`;
}

/**
 * Exempts the time in which timers drifted too much. A drift below 1 may slow them, and a timer that was set then can
 * outlast the run.
 */
export function driftExemptions(run: RunEvidence): Exemption[] {
  return run.faults().flatMap(({ timerDrift = 0, atMs, untilMs }) => {
    const why = driftOutOfModelReason({ timerDrift });
    return why === undefined ? [] : { why, fromMs: atMs, untilMs: timerDrift >= 1 ? untilMs : undefined };
  });
}

interface MembershipTimes {
  readonly convergenceMs: number;
  readonly detectionMs: number;
  readonly refutationMs: number;
}

/** Stretches time bounds for the plan's slowest timers, rounding up to integer ms. */
export function stretchForDrift(times: MembershipTimes, { timerDrift }: Conditions): MembershipTimes {
  const stretch = 1 / (1 - Math.min(timerDrift, MAX_TIMER_DRIFT));
  return {
    convergenceMs: Math.ceil(times.convergenceMs * stretch),
    detectionMs: Math.ceil(times.detectionMs * stretch),
    refutationMs: Math.ceil(times.refutationMs * stretch),
  };
}

/**
 * Returns the real duration of a timer set under a slow clock, with the drift capped at 90%. Such a timer may still be
 * pending at the heal.
 */
export function slowTimerMs(intervalMs: number, { timerDrift }: Conditions): number {
  return intervalMs / (1 - Math.min(timerDrift, 0.9));
}
