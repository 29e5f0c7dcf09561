/** The rule for a failure that some runs have and others lack, in scenarios, upgrades and searches. */
import { type Frequency, fisherP } from './fisher.ts';
import { LEVELS, type Priority, RUNS } from './levels.ts';

export interface Recurrence {
  /** `undecided`: most runs of the new build have it, but too few were repeated. A gate then does not pass. */
  readonly status: 'regression' | 'known' | 'flaky' | 'undecided';
  /** How much further pairs of runs are worth. Undefined if they would change nothing. */
  readonly priority: Priority | undefined;
}

/** A rarer failure would reach the count by chance, given enough runs. */
const MIN_FRACTION = 0.2;
/** A rarer one gets only the time that nothing else needs. */
const SPARE_FRACTION = 0.1;
/** Four runs against none of as many have a p-value below this. */
const CONTROLLED_P = 1 / 2 ** RUNS.recurrences;

/** `isOld`: the old build has shown the same incident anywhere, in any form. */
export function judgeRecurrence(before: Frequency, after: Frequency, isOld = before.count > 0): Recurrence {
  const [p, fraction] = [fisherP(before, after), after.count / after.runs];
  const isNew = !isOld && after.count >= RUNS.recurrences && fraction >= MIN_FRACTION && p <= CONTROLLED_P;
  if (isNew || p <= LEVELS.knownFailure) return { status: 'regression', priority: undefined };
  const isUndecided = before.count === 0 && fraction > 0.5 && (!isOld || after.count >= RUNS.toDismiss);
  const status = isUndecided ? 'undecided' : isOld ? 'known' : 'flaky';
  // One occurrence in the old build may be all that it has in a hundred runs.
  const isOpen = isUndecided || after.count >= 2 * before.count || (before.count < 2 && fraction > 0.5);
  if (!isOpen || (isOld && fraction < MIN_FRACTION)) return { status, priority: undefined };
  if (before.runs < RUNS.recurrences && !isOld) return { status, priority: 'minimum' };
  return { status, priority: fraction < SPARE_FRACTION ? 'spare' : 'finding' };
}
