/**
 * Converts the histories of earlier releases. Each version up to 7 only added lines, and a checker that finds none of
 * its lines concludes nothing:
 *
 * - 3: `process`
 * - 4: `usage`
 * - 5: `hosts`, `non-member`, `final-probe`, `redeliver`, `relist` and the faults that copy members
 * - 6: `step` and `applied`
 * - 7: `comparison`, `isCheck` and `read-repair`
 *
 * `streamed` in traffic and `cpu` in lateness came without a new version. Today's runs may lack them too.
 */

import { type ComparisonLine, HISTORY_VERSION, type HistoryLine, type StepLine } from '../../domain/model/history.ts';
import { stepKey } from '../../domain/model/plans/steps.ts';
import { NS_PER_MS } from '../../util/time-units.ts';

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

/**
 * In version 6, the end of a check had these times since its start: when the last unequal round began, when the next one
 * ended, and when the cluster was first seen recovered.
 */
type StoredStep = StepLine & { readonly [Key in 'differedMs' | 'agreedMs' | 'recoveryMs']?: unknown };

/**
 * Returns the conversion of one history's step lines, which turns those rounds into `comparison` lines. `parts` says by
 * protocol what differed if members did.
 */
export function stepMigration(parts: ReadonlyMap<string, ComparisonLine['differs'][number]>) {
  const starts = new Map<string, number>();
  return ({ differedMs, agreedMs, recoveryMs, ...line }: StoredStep): HistoryLine[] => {
    if (line.kind !== 'check') return [line];
    const key = stepKey(line.kind, line);
    if (line.event === 'start') starts.set(key, line.time);
    const asOf = starts.get(key) ?? line.time;
    const [differedAt, agreedAt, servedAt = 0] = [differedMs, agreedMs, recoveryMs].map((ms) =>
      typeof ms === 'number' ? asOf + ms * NS_PER_MS : undefined,
    );
    const round = (channel: string, time: number | undefined, differs: ComparisonLine['differs']): ComparisonLine[] =>
      time === undefined ? [] : [{ type: 'comparison', time, since: time, channel, keys: 'all', asOf, differs }];
    return [
      ...[...parts].flatMap(([channel, part]) => [
        ...round(channel, differedAt, [part]),
        ...round(channel, agreedAt, []),
      ]),
      // A recovery that took longer than agreement has waited for the service.
      servedAt > (agreedAt ?? Infinity) ? { ...line, servedAt } : line,
    ];
  };
}
