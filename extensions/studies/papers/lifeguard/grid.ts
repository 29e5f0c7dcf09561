/** The parameter grid of the Lifeguard experiment. */
import { type ExperimentResult, runLifeguardExperiment } from './experiment.ts';
import { type LifeguardVariant, VARIANTS } from './variants.ts';

/**
 * One parameter combination: `slowed` members (the paper's C) alternate between being blocked for `blockMs` (D) and
 * running for `freeMs` (I).
 */
export interface GridCell {
  readonly slowed: number;
  readonly blockMs: number;
  readonly freeMs: number;
}

export interface Grid {
  readonly members: number;
  readonly cells: readonly GridCell[];
  readonly warmUpMs: number;
  readonly timeMs: number;
}

/**
 * The published ranges, in powers of two: 1 to 32 slowed members, blocked for 128 ms to 32.8 s, then running for 1 ms
 * to 16.4 s.
 */
const SLOWED = [1, 32] as const;
const BLOCK_MS = [128, 32_768] as const;
const FREE_MS = [1, 16_384] as const;

/** All combinations of each published range's endpoints and geometric mean, each for the paper's minimum run time. */
export const FULL_GRID: Grid = { members: 128, cells: combinations(), warmUpMs: 15_000, timeMs: 120_000 };

/**
 * For tests: half the members and a single combination, with the geometric mean of the slowed members, the longest
 * block and the shortest interval.
 */
export const QUICK_GRID: Grid = {
  members: 64,
  cells: [{ slowed: geometricMean(SLOWED), blockMs: BLOCK_MS[1], freeMs: FREE_MS[0] }],
  warmUpMs: 10_000,
  timeMs: 60_000,
};

function geometricMean([min, max]: readonly [number, number]): number {
  return Math.round(Math.sqrt(min * max));
}

function combinations(): GridCell[] {
  const levels = (range: readonly [number, number]): number[] => [range[0], geometricMean(range), range[1]];
  return levels(SLOWED).flatMap((slowed) =>
    levels(BLOCK_MS).flatMap((blockMs) => levels(FREE_MS).map((freeMs) => ({ slowed, blockMs, freeMs }))),
  );
}

export type ResultsByVariant = ReadonlyMap<LifeguardVariant, readonly ExperimentResult[]>;

/**
 * Runs each Lifeguard variant on all parameter combinations, in order. In a given combination, every variant has the
 * same members slowed.
 */
export function runGrid({ members, cells, warmUpMs, timeMs }: Grid, seed: string): ResultsByVariant {
  const resultsOf = ({ settings }: LifeguardVariant): ExperimentResult[] =>
    cells.map((cell, index) =>
      runLifeguardExperiment({ ...cell, members, warmUpMs, timeMs, settings, seed: `${seed} ${index}` }),
    );
  return new Map(VARIANTS.map((variant) => [variant, resultsOf(variant)]));
}
