/** Aggregates results over the grid's cells and ranks the variants. */
import { median } from '../../../../util/statistics.ts';
import type { ExperimentResult } from './experiment.ts';

export type LifeguardCounter = 'falsePositives' | 'falseAtHealthy' | 'messages' | 'bytes';

export function sumOf(results: readonly ExperimentResult[], count: LifeguardCounter): number {
  return results.reduce((sum, result) => sum + result[count], 0);
}

/**
 * Returns the median first detection over all cells, of slowed members detected within their first block. NaN if there
 * are none.
 */
export function medianDetectionMs(results: readonly ExperimentResult[]): number {
  return median(results.flatMap(({ firstDetectionsMs }) => firstDetectionsMs));
}

/** Returns 1 for the largest value. Ties share the lower rank number. */
export function rankOf(value: number, among: readonly number[]): number {
  return 1 + among.filter((other) => other > value).length;
}
