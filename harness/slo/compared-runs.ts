/** Selects the runs of two summaries that are compared. */
import { groupBy } from '../../impl/primitives/entries.ts';
import { type Look, lookAt } from './looks.ts';
import { countedRuns, type SummarizedRun, type Summary } from './summary.ts';

type Side = Pick<Summary, 'runs' | 'pairing'>;

export interface SelectedRuns {
  readonly before: readonly SummarizedRun[];
  readonly after: readonly SummarizedRun[];
  /** Only for the two sides of one paired gate. Runs with the same index are then a pair. */
  readonly look?: Look;
}

/**
 * Pairs count even on an overloaded host: its noise is as likely to hit either side, so it costs power but gives no
 * false positives.
 */
export function selectRuns(before: Side, after: Side): SelectedRuns {
  if (after.pairing === undefined || before.pairing?.id !== after.pairing.id)
    return { before: countedRuns(before.runs), after: countedRuns(after.runs) };
  // The runs of a saved plan all have its seed, and pair up in their order.
  const bySeed = groupBy(after.runs, (run) => run.seed);
  const partners = before.runs.map(({ seed }) => bySeed.get(seed)?.shift());
  const paired = before.runs.filter((_, index) => partners[index] !== undefined);
  return {
    before: paired,
    after: partners.filter((run) => run !== undefined),
    look: lookAt(after.pairing, paired.length),
  };
}
