/** The progress and findings of a search of a real system. Stored as JSON, so that the search can be resumed. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { ExpectationResult } from '../../../domain/model/results/expectation.ts';
import { type Coverage, emptyCoverage } from '../coverage.ts';
import type { ViolationOccurrence } from './outcome.ts';
import type { Rate } from './rates.ts';

export interface ControlResult {
  readonly plan: Plan;
  /** Id of the fault that the control omits, such as `clock-skew-1`. Undefined if it omits all faults. */
  readonly without?: string | undefined;
  readonly rate: Rate;
}

export interface ResultAtDefaults {
  readonly plan: Plan;
  readonly rate: Rate;
}

/** One distinct kind of failure. */
export interface SearchFinding {
  readonly property: PropertyName;
  /** Sequence number of the randomly generated plan that showed the failure. */
  readonly drawn: number;
  /** The smallest plan that still violates the property. */
  readonly plan: Plan;
  readonly rate: Rate;
  readonly control?: ControlResult | undefined;
  /** The failure was reproduced, though possibly only with a larger plan than this one. */
  readonly hasRepeated?: true | undefined;
  /**
   * The result at the system's default settings. Undefined if the plans already use them, or the search ended before
   * the retry.
   */
  readonly atDefaults?: ResultAtDefaults | undefined;
  /** `new`: not yet triaged; `once`: did not reproduce; `sure`: confirmed, with a measured rate and control. */
  readonly state: 'new' | 'once' | 'sure';
  /** Number of generated plans that showed the failure. */
  readonly count: number;
  /** The latest occurrence, with the smallest plan. */
  readonly seen: ViolationOccurrence;
}

export interface SearchRecord {
  readonly seed: string;
  /** The number of the next plan. */
  next: number;
  /**
   * Counts of generated plans by outcome: passed (`held`), violated a property (`broken`), unknown, or discarded
   * (`void`).
   */
  held: number;
  broken: number;
  unknown: number;
  void: number;
  /** Number of runs, including those for triage. */
  runs: number;
  elapsedMs: number;
  readonly coverage: Coverage;
  /** The reasons for the first few unknown verdicts, each with the number of its plan. */
  readonly unclear: string[];
  /** How often each expected failure occurred in the generated plans. Undefined if the search has none. */
  expectations?: readonly ExpectationResult[] | undefined;
  /** The findings: one per distinct kind of failure. */
  finds: SearchFinding[];
}

export function emptyRecord(seed: string): SearchRecord {
  return {
    seed,
    next: 1,
    held: 0,
    broken: 0,
    unknown: 0,
    void: 0,
    runs: 0,
    elapsedMs: 0,
    coverage: emptyCoverage(),
    unclear: [],
    finds: [],
  };
}
