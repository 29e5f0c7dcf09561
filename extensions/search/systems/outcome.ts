/** The part of a real system's run result that a search uses. */

import type { Plan } from '../../../domain/model/plan.ts';
import { definitionOf, type PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { ExpectationResult } from '../../../domain/model/results/expectation.ts';
import { hasViolation, type PropertyResult, type RunVerdict } from '../../../domain/model/verdict.ts';
import { type FaultBase, originOf } from '../../../nemesis/contract/fault.ts';
import { DEPLOYMENT_FLAGS } from '../generate/deployment.ts';

export type SystemRun = Pick<RunVerdict, 'properties' | 'isOverloaded'> & {
  /** The run's directory; null if it was not kept. */
  readonly runDir: string | null;
  readonly expectations?: readonly ExpectationResult[] | undefined;
};

/** One occurrence of a violation in a run. */
export interface ViolationOccurrence {
  /** Human-readable description of the violation. */
  readonly summary: string;
  readonly runDir: string | null;
  /** Interval of the violation, relative to the run's start. */
  readonly fromMs: number;
  readonly untilMs: number;
}

const MAX_OCCURRENCE_MS = 6000;

/** Extracts the occurrence of `property`, which the run must have violated. */
export function occurrenceIn(run: SystemRun, property: PropertyName): ViolationOccurrence {
  const result = violatedIn(run).find(({ name }) => name === property);
  const times = (result?.witness?.lines ?? []).flatMap((line) => {
    const time = typeof line === 'object' && line !== null && 'time' in line ? line.time : undefined;
    return typeof time === 'number' ? [time / 1e6] : [];
  });
  const untilMs = Math.max(0, ...times);
  const summary = result?.witness?.summary ?? result?.reason ?? '';
  const forms = run.expectations && result?.forms?.map(({ form }) => form).join(', ');
  return {
    summary: forms === undefined ? summary : `Unexpected form ${forms}: ${summary}`,
    runDir: run.runDir,
    // Cap the interval: a witness may start with views from long before the violation.
    fromMs: Math.max(Math.min(...times, untilMs), untilMs - MAX_OCCURRENCE_MS),
    untilMs,
  };
}

/**
 * `broken`: a property was violated. `held`: all held. `void`: the run is discarded, because the host was overloaded or
 * the members did not start.
 */
export type SystemRunOutcome = 'broken' | 'held' | 'unknown' | 'void';

export function violatedIn({ properties }: Pick<SystemRun, 'properties'>): readonly PropertyResult[] {
  return properties.filter(({ verdict }) => verdict === 'invalid');
}

/**
 * Classifies a run as violated (`broken`), passed (`held`), unknown or discarded (`void`), considering only `property`
 * if given.
 */
export function outcomeOf(run: SystemRun | 'not started', property?: PropertyName): SystemRunOutcome {
  if (run === 'not started') return 'void';
  if (hasViolation(run.properties, property)) return 'broken';
  if (run.isOverloaded === true) return 'void';
  // Ignore faults without an effect: a short fault may affect no packet, and the other faults were still tested.
  const isUnknown = run.properties.some(
    ({ name, verdict }) => verdict === 'unknown' && !definitionOf(name).needsFaultEffect && (property ?? name) === name,
  );
  return isUnknown ? 'unknown' : 'held';
}

/** Whether the result suggests that the host cannot run this many clusters concurrently. */
export const isOverload = (run: SystemRun | 'not started' | undefined): boolean =>
  run === 'not started' || run?.isOverloaded === true;

/** Returns the deployment that a fault is a step of, such as `rollout`. */
export const deploymentOf = (fault: FaultBase): string | undefined =>
  DEPLOYMENT_FLAGS.find((flag) => flag === originOf(fault));

export const kindsOf = ({ faults }: Pick<Plan, 'faults'>): readonly string[] =>
  [...new Set(faults.map((fault) => deploymentOf(fault) ?? fault.type))].sort();
