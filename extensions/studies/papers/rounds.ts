/**
 * Rounds to full coverage with fanout 1 and no stopping rule, against an unpublished simulation.
 */

import { simulateDissemination } from '../../../harness/capacity/lockstep/monte-carlo.ts';
import type { GossipMode } from '../../../impl/theory/dissemination.ts';
import type { Paper, PaperCell } from './cell.ts';

const RUNS = { full: 3000, quick: 400 } as const;
/** Quick mode skips this size, which takes most of the time. */
const LARGEST_SIZE = 10_000;

/** The rounds that that simulation needed. */
const REFERENCES: readonly (readonly [n: number, mode: GossipMode, mean: number, sd: number])[] = [
  [100, 'push', 12.32, 1.36],
  [100, 'pull', 9.77, 1.34],
  [100, 'push-pull', 6.52, 0.57],
  [1000, 'push', 18.03, 1.33],
  [1000, 'pull', 13.78, 1.37],
  [1000, 'push-pull', 9.16, 0.52],
  [10_000, 'push', 23.61, 1.29],
  [10_000, 'pull', 17.51, 1.33],
  [10_000, 'push-pull', 11.61, 0.52],
];

export const disseminationRounds: Paper = {
  name: 'rounds',
  reproduce({ seed, quick }) {
    const runs = quick ? RUNS.quick : RUNS.full;
    const cells: PaperCell[] = [];
    for (const [n, mode, referenceMean, referenceSd] of REFERENCES) {
      if (quick && n === LARGEST_SIZE) continue;
      const spec = { mode, stop: 'never', feedback: 'feedback', k: 1, fanout: 1, loss: 0 } as const;
      const { mean, sd } = simulateDissemination({ ...spec, n, runs, seed }).roundsToAll;
      const row = `n=${n} ${mode}`;
      cells.push({ row, figure: 'mean rounds', simulated: referenceMean, measured: mean ?? Number.NaN });
      // Quick mode has too few runs to estimate the standard deviation within the tolerance.
      const notGated = quick ? 'too few runs' : undefined;
      cells.push({ row, figure: 'sd', simulated: referenceSd, measured: sd ?? Number.NaN, notGated });
    }
    return {
      name: 'rounds',
      title: 'Rounds to full dissemination, against an unpublished simulation',
      method: `lock-step, fanout 1, no member stops, ${runs} runs`,
      cells,
    };
  },
};
