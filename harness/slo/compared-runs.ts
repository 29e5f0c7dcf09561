/** Selects the runs of two summaries that are compared. */
import { type Look, lookAt } from './looks.ts';
import { countedRuns, type SummarizedRun, type Summary } from './summary.ts';

type Side = Pick<Summary, 'runs' | 'pairing'>;

export interface SelectedRuns {
  readonly before: readonly SummarizedRun[];
  readonly after: readonly SummarizedRun[];
  /** Only for the two sides of one paired gate. Runs with the same index are then a pair. */
  readonly look?: Look;
}

/** Pairs count even on an overloaded host: its noise is as likely to hit either side, so it costs power but gives no false positives. */
export function selectRuns(before: Side, after: Side): SelectedRuns {
  if (after.pairing === undefined || before.pairing?.id !== after.pairing.id)
    return { before: countedRuns(before.runs), after: countedRuns(after.runs) };
  const bySeed = new Map(after.runs.map((run) => [run.seed, run]));
  const paired = before.runs.filter(({ seed }) => bySeed.has(seed));
  return {
    before: paired,
    after: paired.flatMap(({ seed }) => bySeed.get(seed) ?? []),
    look: lookAt(after.pairing, paired.length),
  };
}
