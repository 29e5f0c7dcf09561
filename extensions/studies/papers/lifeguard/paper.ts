/**
 * Lifeguard (Dadgar, Phillips, Currey, arXiv 1707.00788): its five variants on the simulated `consul` protocol under
 * the `slow` fault. Our grid differs from the published one, so the false positive ratios cannot match exactly. Three
 * things are checked, summed over all cells: the ranking of the variants by false positives, overall and at healthy
 * members; that Lifeguard has at most 5% of SWIM's false positives at healthy members; and that each variant's median
 * first detection is within 5% of SWIM's. Everything else is only shown.
 */
import type { Paper, PaperCell } from '../cell.ts';
import type { ExperimentResult } from './experiment.ts';
import { FULL_GRID, type Grid, type GridCell, QUICK_GRID, type ResultsByVariant, runGrid } from './grid.ts';
import { type LifeguardCounter, medianDetectionMs, rankOf, sumOf } from './sums.ts';
import { LIFEGUARD, type LifeguardVariant, SWIM, VARIANTS } from './variants.ts';

/** Upper bound on Lifeguard's false positives at healthy members, relative to SWIM's. */
const MAX_FALSE_POSITIVE_RATIO = 0.05;
const DETECTION_TOLERANCE = 0.05;

const OTHER_GRID_NOTE = 'grid differs from the paper; only the ranking is checked';
/**
 * Load differs mostly by gossip about false positives. Also, the `slow` fault lets a blocked member keep producing
 * messages.
 */
const OTHER_LOAD_NOTE = 'grid differs from the paper, and slowed members are not paused';
const TOO_FEW_CELLS = 'too few cells';
const BASELINE_COUNT = 'baseline count for the ratios';
const ONE_CELL_NOTE = 'one cell of the grid';

const FALSE_POSITIVE_COUNTS = [
  ['falsePositives', 'FP'],
  ['falseAtHealthy', 'FP at healthy'],
] as const;

export const lifeguard: Paper = {
  name: 'lifeguard',
  reproduce({ seed, quick }) {
    const grid = quick ? QUICK_GRID : FULL_GRID;
    const results = runGrid(grid, seed);
    const cells = VARIANTS.flatMap((variant) => variantCells(variant, results, quick));
    return {
      name: 'lifeguard',
      title: 'Lifeguard (Dadgar et al. 2017): false positives and first detection under slowed members',
      method: methodText(grid),
      cells: [...cells, ...gridCells(grid.cells, results)],
    };
  },
};

function methodText({ members, cells, warmUpMs, timeMs }: Grid): string {
  const levels = (valueFor: (cell: GridCell) => number): string => [...new Set(cells.map(valueFor))].join(', ');
  return (
    `consul among ${members} members in sim, ${cells.length} cells: C of ${levels((cell) => cell.slowed)} members blocked for D of ` +
    `${levels((cell) => cell.blockMs)} ms and free for I of ${levels((cell) => cell.freeMs)} ms, ${timeMs / 1000} s each after ` +
    `${warmUpMs / 1000} s of warm-up; ratios are relative to SWIM`
  );
}

function resultsOf(results: ResultsByVariant, variant: LifeguardVariant): readonly ExperimentResult[] {
  return results.get(variant) ?? [];
}

function variantCells(variant: LifeguardVariant, results: ResultsByVariant, quick: boolean): PaperCell[] {
  const row = variant.name;
  const variantResults = resultsOf(results, variant);
  const swimResults = resultsOf(results, SWIM);
  const skipReason = quick ? TOO_FEW_CELLS : undefined;
  const ranks = FALSE_POSITIVE_COUNTS.map(([count, metric]): PaperCell => {
    const publishedCounts = VARIANTS.map((other) => other.published[count]);
    const published = rankOf(variant.published[count], publishedCounts);
    const sums = VARIANTS.map((other) => sumOf(resultsOf(results, other), count));
    const measured = rankOf(sumOf(variantResults, count), sums);
    return {
      row,
      figure: `${metric}, rank from highest`,
      published,
      measured,
      between: [published, published],
      notGated: skipReason,
    };
  });
  if (variant === SWIM) {
    const seconds = medianDetectionMs(variantResults) / 1000;
    const counts = FALSE_POSITIVE_COUNTS.map(([count, metric]): PaperCell => {
      return { row, figure: metric, measured: sumOf(variantResults, count), notGated: BASELINE_COUNT };
    });
    const detection = { row, figure: 'first detection, median s', published: SWIM.published.medianDetectionS };
    return [...ranks, ...counts, { ...detection, measured: seconds, notGated: skipReason }];
  }
  const ratioCell = (metric: string, count: LifeguardCounter, skipReason: string): PaperCell => ({
    row,
    figure: `${metric}, ratio`,
    published: variant.published[count],
    measured: sumOf(variantResults, count) / sumOf(swimResults, count),
    notGated: skipReason,
  });
  const atHealthy = ratioCell('FP at healthy', 'falseAtHealthy', OTHER_GRID_NOTE);
  return [
    ...ranks,
    ratioCell('FP', 'falsePositives', OTHER_GRID_NOTE),
    variant === LIFEGUARD ? { ...atHealthy, notGated: undefined, between: [0, MAX_FALSE_POSITIVE_RATIO] } : atHealthy,
    {
      row,
      figure: 'first detection, median, ratio',
      published: variant.published.medianDetectionS / SWIM.published.medianDetectionS,
      measured: medianDetectionMs(variantResults) / medianDetectionMs(swimResults),
      between: [1 - DETECTION_TOLERANCE, 1 + DETECTION_TOLERANCE],
    },
    ratioCell('messages', 'messages', OTHER_LOAD_NOTE),
    ratioCell('bytes', 'bytes', OTHER_LOAD_NOTE),
  ];
}

/**
 * Compares Lifeguard with SWIM for each parameter combination where either has a false positive at a healthy member.
 * `notGated` says why a value is not checked.
 */
function gridCells(cells: readonly GridCell[], results: ResultsByVariant): PaperCell[] {
  return cells.flatMap(({ slowed, blockMs, freeMs }, index): PaperCell[] => {
    const counted = (variant: LifeguardVariant): number =>
      resultsOf(results, variant)[index]?.falseAtHealthy ?? Number.NaN;
    const swimCount = counted(SWIM);
    const lifeguardCount = counted(LIFEGUARD);
    if (swimCount === 0 && lifeguardCount === 0) return [];
    const row = `C=${slowed} D=${blockMs} I=${freeMs}`;
    const metric =
      swimCount === 0 ? "Lifeguard's FP at healthy, SWIM none" : `Lifeguard's FP at healthy, fraction of ${swimCount}`;
    const measured = swimCount === 0 ? lifeguardCount : lifeguardCount / swimCount;
    return [{ row, figure: metric, measured, notGated: ONE_CELL_NOTE }];
  });
}
