/** The result of a differential search, and the evidence that a pass needs. */
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { plural } from '../../../util/format.ts';
import type { NewFailure } from './failure-rates.ts';
import type { Finding } from './pair.ts';

/** So many trials meet a regression that one plan in seven exposes, with a probability of 95%. */
export const MIN_TRIALS = 20;
/** Of those, so many must run a changed line. */
export const MIN_REACHED = 3;

export interface PairCounts {
  /** Plans that were run. */
  trials: number;
  /** Those of them that ran a changed line. Undefined if the changed lines are not known. */
  reached: number | undefined;
  /** Those that only the new build ran, because no changed code did. */
  newOnly: number;
  /** Those that both builds ran with equal histories, with mixed versions, and in which a build had no verdict. */
  equal: number;
  mixed: number;
  unknown: number;
  /** Seeds that yielded no plan. */
  impossible: number;
  /** Further schedules, and smaller plans, for a suspicion. */
  repeats: number;
}

export interface Regression extends Finding {
  /** When it was confirmed. */
  readonly afterTrials: number;
  readonly afterMs: number;
  /** The failures that occurred only in runs with this one, or the metrics that were confirmed together with it. */
  readonly effects?: readonly string[];
}

export interface DifferentialResult {
  readonly counts: PairCounts;
  readonly regressions: readonly Regression[];
  /** Failures that only the new build showed, and that are flaky or undecided. */
  readonly unconfirmed: readonly NewFailure[];
  readonly shared: readonly Finding[];
  /** Failures that only the old build showed. */
  readonly oldOnly: readonly Finding[];
  readonly improvements: readonly Finding[];
  /** Why the absence of a regression would mean nothing. */
  readonly missingEvidence: string | undefined;
}

export function missingEvidenceIn({ trials, unknown, reached }: PairCounts): string | undefined {
  const decided = trials - unknown;
  if (decided === 0) return 'no trial had a verdict';
  if (reached === 0) return `no changed line ran in ${plural(trials, 'trial')}`;
  if (decided < MIN_TRIALS) return `only ${plural(decided, 'trial')} had a verdict, and a pass needs ${MIN_TRIALS}`;
  if (reached === undefined || reached >= MIN_REACHED) return undefined;
  return `only ${plural(reached, 'trial')} ran a changed line, and a pass needs ${MIN_REACHED}`;
}

export function differentialExitCode(
  { regressions, unconfirmed = [], missingEvidence }: DifferentialResult,
  { interrupted = false, failsOnFlaky = false } = {},
): number {
  const has = (wanted: NewFailure['status']): boolean => unconfirmed.some(({ status }) => status === wanted);
  return exitCodeFor({
    interrupted,
    invalid: regressions.some(({ failure }) => failure !== undefined) || (failsOnFlaky && has('flaky')),
    failed: regressions.length > 0,
    unknown: missingEvidence !== undefined || has('undecided'),
  });
}
