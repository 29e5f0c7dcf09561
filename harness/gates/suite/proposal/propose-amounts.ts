/** Derives thresholds for the counts of lost data. `test --against` compares all counts of failures without any. */
import type { AmountName } from '../../../../domain/facts/metrics/declarations/amounts.ts';
import type { Measurements } from '../../../../domain/model/results/measurements.ts';
import { plural } from '../../../../util/format.ts';
import type { ProposedSlo } from './propose-slos.ts';

/** Missed deliveries are not among them: a member that goes down often takes a broadcast with it. */
const LOST_DATA: readonly AmountName[] = ['lost_keys', 'unreadable_keys', 'diverged_keys'];
/** In fewer runs, a zero may be luck. */
const MIN_RUNS = 10;

export const ZERO_COMMENT = 'measured 0 in';

/** Returns a threshold for each count that no run had. It tolerates a loss that is too rare for these runs to show. */
export function proposeZeros(runs: readonly Measurements[]): ProposedSlo[] {
  return LOST_DATA.flatMap((name) => {
    const counts = runs.flatMap(({ amounts }) => amounts?.[name]?.[0] ?? []);
    if (counts.length < MIN_RUNS || counts.some(Boolean)) return [];
    return { name, threshold: '<= 0 in 1 of 2 runs', comment: `${ZERO_COMMENT} ${plural(counts.length, 'run')}` };
  });
}
