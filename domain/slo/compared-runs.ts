/** Selects the runs of two summaries that are compared. */
import { completedRuns } from './interrupted-runs.ts';
import { countedRuns, type SummarizedRun, type Summary } from './summary.ts';

type Side = Pick<Summary, 'runs' | 'pairing'>;

export interface SelectedRuns {
  readonly before: readonly SummarizedRun[];
  readonly after: readonly SummarizedRun[];
  /** So many runs at the start of each side share their seeds. It is 0 unless they are the two sides of one gate. */
  readonly pairs: number;
}

/**
 * A gate's runs count even on an overloaded host: its noise is as likely to hit either side, so it costs power but
 * gives no false positives.
 */
export function selectRuns(before: Side, after: Side): SelectedRuns {
  if (after.pairing === undefined || before.pairing?.id !== after.pairing.id)
    return { before: countedRuns(before.runs), after: countedRuns(after.runs), pairs: 0 };
  // The runs of a repeated plan all have its seed, and pair up in their order.
  const [allOld, allNew] = [completedRuns(before.runs), completedRuns(after.runs)];
  const bySeed = Map.groupBy(allNew, (run) => run.seed);
  const partners = allOld.map(({ seed }) => bySeed.get(seed)?.shift());
  const [old, next] = [allOld.filter((_, index) => partners[index]), partners.filter((run) => run !== undefined)];
  return {
    before: [...new Set([...old, ...allOld])],
    after: [...new Set([...next, ...allNew])],
    pairs: old.length,
  };
}
