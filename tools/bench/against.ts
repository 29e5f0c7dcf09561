/**
 * Compares the benchmarks with those of another checkout, in alternating pairs, so that the machine's drift affects
 * both alike.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { UserError } from '../../util/errors.ts';
import { median } from '../../util/statistics.ts';

/** Returns the path of a checkout's `bench.js`. */
export function benchOf(checkout: string): string {
  // npm runs scripts in the package's root, and passes the user's directory in INIT_CWD.
  const { INIT_CWD = '.' } = process.env;
  const program = resolve(INIT_CWD, checkout, 'dist', 'bench.js');
  if (existsSync(program)) return program;
  throw new UserError('--against needs a built checkout of hearsay', checkout, 'run npm ci in it');
}

export interface PairedResult {
  /** The median of each side. */
  readonly measured: number;
  readonly baseline: number;
  /** Of the pairs' ratios. Below 1, this checkout is better. */
  readonly ratios: { readonly median: number; readonly min: number; readonly max: number };
}

type Side = 'measured' | 'baseline';

export async function measurePairs(count: number, measure: (side: Side) => Promise<number>): Promise<PairedResult> {
  const pairs = Array.from({ length: count }, () => ({ measured: 0, baseline: 0 }));
  const order: Side[] = ['baseline', 'measured'];
  for (const pair of pairs) {
    for (const side of order) pair[side] = await measure(side);
    order.reverse();
  }
  const ratios = pairs.map(({ measured, baseline }) => measured / baseline);
  return {
    measured: median(pairs.map(({ measured }) => measured)),
    baseline: median(pairs.map(({ baseline }) => baseline)),
    ratios: { median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) },
  };
}
