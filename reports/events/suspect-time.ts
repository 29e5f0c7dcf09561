/** Finds the part of a run in which to look for the cause of its first violation. */
import { timesOfWitness } from '../../domain/facts/violation-step.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { NS_PER_MS } from '../../util/time-units.ts';

export interface SuspectTime {
  /** The run was healthy before this. */
  readonly fromMs: number;
  /** When the violation was established. Infinity if only the end of the run shows it. */
  readonly untilMs: number;
}

/** Returns the violations with their times, earliest first. */
export function timedViolations({ properties }: Pick<RunVerdict, 'properties'>) {
  const timed = properties
    .filter(({ verdict }) => verdict === 'invalid')
    .map((property) => {
      const times = timesOfWitness(property.witness).map((ns) => ns / NS_PER_MS);
      return { property, firstMs: times[0] ?? Infinity, ms: times.at(-1) ?? Infinity };
    });
  return timed.sort((a, b) => (a.ms === b.ms ? 0 : a.ms - b.ms));
}

/**
 * The healthy part ends with the first fault or, if `check` steps passed, with the last recovery before the violation.
 * Undefined if there is no violation.
 */
export function suspectTimeOf(
  { faults, steps }: Pick<Plan, 'faults' | 'steps'>,
  verdict: Pick<RunVerdict, 'properties' | 'recoveries' | 'steps'>,
): SuspectTime | undefined {
  const [first] = timedViolations(verdict);
  if (first === undefined) return undefined;
  const starts = (steps === undefined ? faults : (verdict.recoveries ?? [])).map(({ atMs }) => atMs);
  const earlier = starts.filter((ms) => ms <= first.ms).sort((a, b) => a - b);
  const sinceMs = verdict.steps?.stop === undefined ? first.firstMs : first.ms;
  const faultMs = (steps === undefined ? undefined : earlier.findLast((ms) => ms <= sinceMs)) ?? earlier[0];
  // Without a fault, what led to the witness came shortly before it.
  return { fromMs: faultMs ?? (Number.isFinite(first.firstMs) ? first.firstMs / 2 : 0), untilMs: first.ms };
}
