/**
 * Converts the histories of earlier releases. Each version up to 7 only added lines, and a checker that finds none of
 * its lines concludes nothing:
 *
 * - 3: `process`
 * - 4: `usage`
 * - 5: `hosts`, `non-member`, `final-probe`, `redeliver`, `relist` and the faults that copy members
 * - 6: `step` and `applied`
 * - 7: `comparison`, `isCheck` and `read-repair`
 */

import { HISTORY_VERSION, type HistoryLine } from '../../domain/model/history.ts';

export const READABLE_HISTORY_VERSIONS: readonly number[] = [2, 3, 4, 5, 6, 7, HISTORY_VERSION];

/**
 * Returns the conversion for the lines of the run that stored this plan. Before version 8, a run recorded `forget` only
 * if its plan asked for that. Without those lines, a correct protocol looks like one that never forgets a member.
 */
export function historyMigration(storedPlanText: string): (line: HistoryLine) => HistoryLine {
  const askedForRemovals = /"tracksRetention":\s*true/.test(storedPlanText);
  return (line) =>
    line.type === 'environment' && line.version < 8 && !askedForRemovals ? { ...line, omitsRemovals: true } : line;
}
