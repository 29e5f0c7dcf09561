/**
 * Checks membership without refutation (Cassandra's gossip, Akka's reachability), where a member that was declared dead
 * is listed as alive again, in the same generation, as soon as others hear from it. Each membership protocol has four
 * sub-properties:
 *
 * - `reinstated`: a running member marked suspect or dead is listed as alive again within the bound, in that life or a
 *   later one. The bound starts at the first fault-free period of that length after the mark.
 * - `known`: at the end, every correct member lists the current life of every running member as alive.
 * - `generations`: no member reports another's generation (`incarnation` in the history) before its owner does, at each
 *   boot.
 * - `order`: within one boot, an observer never goes back to a member's earlier life or generation, and `left` is final
 *   for a life. Neither protocol persists its view, so the next boot may relearn it in any order.
 *
 * Byzantine members are ignored as observers and as subjects.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import type { ViewEntry } from '../../../domain/facts/views.ts';
import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { type Findings, whyIncomplete } from '../common/claims.ts';
import { type CorrectionChecker, correctionResults } from './correction-checker.ts';
import { createPolledChecker } from './polled-refutation.ts';

export function createReinstatementChecker(context: CheckContext): Checker {
  const polled = createPolledChecker(context, 'reinstatement');
  return polled ?? { end: () => correctionResults(context, 'reinstatement', formatEntry, checkReinstatement) };
}

function checkReinstatement(common: CorrectionChecker): Findings {
  const { context, corrected, known, incarnations, order } = common;
  const firstReportedAt = readViewLogs(common);
  common.checkIncarnations((subject, { life, incarnation, time }) => {
    const reportedAt = firstReportedAt.get(`${subject} ${life} ${incarnation}`);
    if (reportedAt === undefined) return 'never had that generation';
    return reportedAt <= time ? undefined : `reached that generation only at ${formatTimestamp(reportedAt)}`;
  });
  common.checkCorrections({
    isUnresolved: () => true,
    isKnown: (last, life) => last.status === 'alive' && last.life >= life,
    viewVerb: 'lists it as',
  });
  return common.findings({
    subProperties: { reinstated: corrected, known, generations: incarnations, order },
    suspectVerb: 'mark dead',
    suspectedVerb: 'marked dead',
    incomplete: whyIncomplete(context),
    validReason:
      `${corrected.checked === 0 ? 'no running member was suspected or marked dead' : `running members were marked alive again in time (${plural(corrected.checked, 'case')})`}, ` +
      `and none of ${order.checked} status transitions reverted to an older generation`,
  });
}

/**
 * Checks each status transition within a boot. Returns when each member first reported each of its own generations,
 * keyed by `member life generation`.
 */
function readViewLogs(common: CorrectionChecker): ReadonlyMap<string, number> {
  const firstReportedAt = new Map<string, number>();
  const steps = common.context.plan.faults.filter(isOperatorFault);
  for (const log of common.views.logs) {
    if (!common.isChecked(log)) continue;
    const { observer, subject, uptimeIndex, entries } = log;
    if (observer === subject) {
      const life = common.context.timeline.uptimes.get(observer)?.[uptimeIndex]?.life;
      for (const entry of entries) {
        const key = `${observer} ${entry.life} ${entry.incarnation}`;
        if (entry.life === life && !firstReportedAt.has(key)) firstReportedAt.set(key, entry.time);
      }
      continue;
    }
    common.statuses += entries.length;
    const forcedFrom = Math.min(
      ...steps.filter(({ targets }) => targets.includes(subject)).map(({ atMs }) => atMs * 1e6),
    );
    let before: ViewEntry | undefined;
    for (const entry of entries) {
      common.recordIncarnation(observer, subject, entry);
      if (before !== undefined)
        common.checkTransition(log, before, entry, whyIllegalTransition(before, entry, forcedFrom));
      before = entry;
    }
  }
  return firstReportedAt;
}

/**
 * Returns why the transition from `before` to `after` is illegal, or undefined if it is legal. From `forcedFrom` (ns)
 * on, an operator may have marked the member left, which the member itself can refute.
 */
function whyIllegalTransition(before: ViewEntry, after: ViewEntry, forcedFrom: number): string | undefined {
  if (after.life !== before.life) return after.life > before.life ? undefined : 'an earlier life must not return';
  if (after.incarnation < before.incarnation) return 'an earlier generation must not return';
  if (before.status === 'left' && after.status !== 'left' && before.time < forcedFrom)
    return 'a member that left can return only in a later life';
  return undefined;
}

function formatEntry(entry: ViewEntry): string {
  return `${entry.status} (life ${entry.life}, generation ${entry.incarnation})`;
}
