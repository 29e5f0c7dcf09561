/** The results of checkers and SLOs, and the verdict of a run. results/verdict-schema.ts explains their fields. */

import type { PropertyName } from './properties/catalogue.ts';
import type { Expectation } from './results/expectation.ts';
import type { Measurements } from './results/measurements.ts';
import type {
  FormResult,
  SkippedSlo,
  SloResult,
  StoredPropertyResult,
  StoredVerdict,
} from './results/verdict-schema.ts';

export type * from './results/verdict-schema.ts';

export const VERDICT_FORMAT: RunVerdict['format'] = 'hearsay-verdict';
export const VERDICT_VERSION: RunVerdict['version'] = 1;

export interface PropertyResult extends StoredPropertyResult {
  /** The violations that `applyExpectations` took out of this result. */
  readonly expected?: readonly (Expectation & FormResult)[] | undefined;
}

export interface RunVerdict extends StoredVerdict {
  readonly properties: readonly PropertyResult[];
}

export type Verdict = PropertyResult['verdict'];

export type SloStatus = SloResult['status'];

/** What SLOs are evaluated against. */
export type SloInput = Measurements & Pick<RunVerdict, 'stall' | 'backlog' | 'injectorLimit' | 'multicastCause'>;

/** The result of evaluating an SLO file against a run. */
export interface SloEvaluation {
  readonly slos: readonly SloResult[];
  readonly slosLeftOut: readonly SkippedSlo[];
  /** A stall of the host left an SLO unknown. */
  readonly isStalled?: true;
}

/** Whether any property is violated or, if `name` is given, that property. */
export function hasViolation(properties: readonly PropertyResult[], name?: PropertyName): boolean {
  return properties.some((each) => each.verdict === 'invalid' && (name === undefined || each.name === name));
}

/**
 * Returns a run's verdict: the worst of its properties. It is `unknown` if no property of a protocol was checked, since
 * run-wide checks (no member crashed, faults took effect) say nothing about a protocol.
 */
export function combineVerdicts(properties: readonly PropertyResult[]): 'valid' | 'invalid' | 'unknown' {
  if (hasViolation(properties)) return 'invalid';
  if (properties.some((property) => property.verdict === 'unknown')) return 'unknown';
  const isChecked = properties.some(({ verdict, channel }) => verdict === 'valid' && channel !== undefined);
  return isChecked ? 'valid' : 'unknown';
}
