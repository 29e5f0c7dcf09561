/** Test support: takes a paired gate through its looks. */

import { DEFINITIONS } from '../../slo/definitions.ts';
import { DEFAULT_PRIMARY } from '../../slo/recoveries/compare-recoveries.ts';
import type { SummarizedRun } from '../../slo/summary.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';

type Run = Partial<SummarizedRun>;
export type Pair = readonly [before: Run, after: Run];

/** Returns the two sides, as stored directories unless they have the `runs` of a first look. */
export function sidesOf(pairs: readonly Pair[], runs?: number, comparisons = 1, minRuns?: number) {
  const sideOf = (side: 0 | 1) => ({
    definitions: DEFINITIONS,
    pairing:
      runs === undefined
        ? undefined
        : { id: 'gate', runs, minRuns, maxRuns: 3 * runs, comparisons, primary: DEFAULT_PRIMARY },
    runs: pairs.map((pair, index) => ({ verdict: 'valid', figures: {}, ...pair[side], seed: String(index) })),
  });
  return [sideOf(0), sideOf(1)] as const;
}

export function pairedGate(pairOf: (index: number) => Pair, runs = 10, comparisons = 1, minRuns?: number) {
  const pairs: Pair[] = [];
  for (let look = minRuns ?? runs; ; ) {
    while (pairs.length < look) pairs.push(pairOf(pairs.length));
    const comparison = compareRuns(...sidesOf(pairs, runs, comparisons, minRuns));
    if (comparison.nextLook === undefined) return { comparison, pairs, code: exitCodeOf(comparison) };
    look = comparison.nextLook;
  }
}
