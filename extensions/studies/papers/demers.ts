/** Demers et al. 1987, section 1.4: the rumour mongering tables for 1,000 sites. */

import type { LockStepSpec } from '../../../harness/capacity/lockstep/lock-step.ts';
import { type DisseminationSummary, simulateDissemination } from '../../../harness/capacity/lockstep/monte-carlo.ts';
import type { Paper, PaperCell, PaperOptions, PaperTable } from './cell.ts';

interface DemersRow {
  readonly k: number;
  /**
   * As printed in the paper: the fraction never reached (s), updates sent per member (m), and the last and mean arrival
   * cycle (t_last, t_ave).
   */
  readonly published?: readonly [number, number, number, number];
  /** The fraction never reached, updates per member and last arrival cycle, from an unpublished simulation. */
  readonly simulated?: readonly [number, number, number];
  /** Why the residue is shown but not checked. */
  readonly residueNote?: string;
}

const N = 1000;
const RUNS = { full: 3000, quick: 400 } as const;

const TABLE_1: readonly DemersRow[] = [
  { k: 1, published: [0.18, 1.7, 16.8, 11], simulated: [0.174, 1.745, 16.81] },
  { k: 2, published: [0.037, 3.3, 16.9, 12.1], simulated: [0.037, 3.3, 16.96] },
  { k: 3, published: [0.011, 4.5, 17.4, 12.5], simulated: [0.011, 4.533, 17.3] },
  { k: 4, published: [0.0036, 5.6, 17.5, 12.7], simulated: [0.00354, 5.637, 17.57] },
  { k: 5, published: [0.0012, 6.7, 17.7, 12.8], simulated: [0.00125, 6.682, 17.71] },
];

const TABLE_2: readonly DemersRow[] = [
  { k: 1, published: [0.96, 0.04, 38, 19], simulated: [0.96, 0.04, 39.1] },
  { k: 2, published: [0.2, 1.6, 33, 17], simulated: [0.205, 1.591, 32.8] },
  { k: 3, published: [0.06, 2.8, 32, 15], simulated: [0.06, 2.82, 31.6] },
  // The model's equation, s = exp(-k (1 - s)), gives 0.0198, which is 6% below the published residue.
  { k: 4, published: [0.021, 3.9, 32, 14.1], simulated: [0.02, 3.92, 32.2], residueNote: 'a known miss' },
  { k: 5, published: [0.008, 4.9, 32, 13.8], simulated: [0.0071, 4.965, 32.3] },
];

const IRREPRODUCIBLE_NOTE = 'not reproducible by the definitions in the text';
const UNCOMPARED_NOTE = 'not compared with the paper';

const PULL: readonly DemersRow[] = [{ k: 1 }, { k: 2 }, { k: 3 }];

export const demersTable1 = paper(1, TABLE_1, { mode: 'push', stop: 'counter', feedback: 'feedback' });
export const demersTable2 = paper(2, TABLE_2, { mode: 'push', stop: 'coin', feedback: 'blind' });
export const demersPull = paper(3, PULL, { mode: 'pull', stop: 'counter', feedback: 'feedback' });

function paper(
  table: number,
  rows: readonly DemersRow[],
  spec: Pick<LockStepSpec, 'mode' | 'stop' | 'feedback'>,
): Paper {
  const name = `demers-${table}`;
  const title = `Demers et al. 1987, table ${table}: ${spec.mode}, ${spec.feedback}, ${spec.stop}`;
  return {
    name,
    reproduce({ seed, quick }: PaperOptions): PaperTable {
      const runs = quick ? RUNS.quick : RUNS.full;
      const cells = rows.flatMap((row) => {
        const request = { ...spec, n: N, k: row.k, fanout: 1, loss: 0, runs, seed } as const;
        return cellsOf(row, simulateDissemination(request));
      });
      const method = `${N} sites in lock-step, ${runs} runs; stopping rule from impl/rumor/stopping.ts`;
      return { name, title, method, cells };
    },
  };
}

const METRICS = [
  ['s (residue)', 'residue'],
  ['m (traffic)', 'traffic'],
  ['t_last', 'lastArrival'],
  ['t_ave', 'meanArrival'],
] as const;

function cellsOf(row: DemersRow, summary: DisseminationSummary): PaperCell[] {
  return METRICS.map(([metric, key], index) => {
    const note = key === 'meanArrival' ? IRREPRODUCIBLE_NOTE : key === 'residue' ? row.residueNote : undefined;
    return {
      row: `k=${row.k}`,
      figure: metric,
      published: row.published?.[index],
      simulated: row.simulated?.[index],
      measured: summary[key].mean ?? Number.NaN,
      notGated: row.published === undefined ? UNCOMPARED_NOTE : note,
    };
  });
}
