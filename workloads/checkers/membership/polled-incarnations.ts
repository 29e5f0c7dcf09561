/** The rules for incarnations that still hold if polls miss some of a view's changes. */

import type { Timeline } from '../../../domain/facts/timeline.ts';
import { statusLineOf, type ViewEntry, type ViewLog } from '../../../domain/facts/views.ts';
import { formatTimestamp } from '../../../util/format.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { CheckTally } from './corrections.ts';
import { whyIllegalTransition } from './swim-order.ts';

interface IncarnationRules {
  readonly exemptions: Exemptions;
  /** As in SWIM, only a higher incarnation clears a suspicion. Otherwise it must merely not decrease. */
  readonly mustRaise: boolean;
  /** Returns when the observer forgot the subject, ns. It may then learn any incarnation. */
  removalsOf(log: ViewLog): readonly number[];
}

/** Checks the status transitions for which the adapter supplied incarnations. */
export function checkIncarnations(timeline: Timeline, logs: readonly ViewLog[], rules: IncarnationRules): CheckTally {
  const tally = new CheckTally();
  for (const log of logs) {
    const { observer, subject, entries } = log;
    // A new process may count from the start again, and a view does not say which process an entry is about.
    const [first, second] = timeline.uptimes.get(subject) ?? [];
    const stoppedAt = (second && first?.until) ?? Infinity;
    // The history has 0 where the adapter supplied none.
    const supplied = entries.filter(({ incarnation, time }) => incarnation > 0 && time < stoppedAt);
    for (const [index, after] of supplied.entries()) {
      const before = supplied[index - 1];
      if (before === undefined || rules.exemptions.covers([observer, subject], after.time)) continue;
      if (rules.removalsOf(log).some((time) => before.time <= time && time <= after.time)) continue;
      tally.checked++;
      const isCleared = before.status !== 'alive' && after.status === 'alive';
      const isRuled = after.incarnation < before.incarnation || (rules.mustRaise && isCleared);
      const why = isRuled ? whyIllegalTransition(before, after) : undefined;
      if (why === undefined) continue;
      const hint =
        after.incarnation === before.incarnation ? ' If that is by design, claim reinstatement instead.' : '';
      tally.add(
        'illegal-transition',
        () =>
          `${observer} changed its view of ${subject} from ${describe(before)} to ${describe(after)} at ${formatTimestamp(after.time)}: ${why}.${hint}`,
        () => [before, after].map((entry) => statusLineOf(observer, subject, entry)),
        after.time,
      );
    }
  }
  return tally;
}

const describe = ({ status, incarnation }: ViewEntry): string => `${status} (incarnation ${incarnation})`;
