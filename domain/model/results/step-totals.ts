/** What the steps of a scenario did, in a size that does not depend on the number of repetitions. */
import type { StepLabel } from '../plans/steps.ts';

type Counts = Readonly<Record<string, number>>;

const SUMS = ['planned', 'begun', 'completed', 'timeouts', 'withoutEffect', 'totalMs'] as const;
const COUNTS = ['victims', 'seen', 'affected'] as const;

/**
 * One step as it was written, over its repetitions. `victims` counts by member, `seen` and `affected` by a unit such as
 * `messages`. The times are those of the completed repetitions.
 */
export interface StepTotal
  extends Omit<StepLabel, 'repetition'>,
    Readonly<Record<(typeof SUMS)[number], number> & Record<(typeof COUNTS)[number], Counts>> {
  readonly maxMs: number;
}

export interface StepTotals {
  /** How long the load lasted. */
  readonly loadMs: number;
  /** In the written order, without the warm-up. */
  readonly totals: readonly StepTotal[];
  /** The step that ended the others early, and why. */
  readonly stop?: (StepLabel & { readonly reason: string }) | undefined;
}

export const inNumericOrder = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

export function countsOf(entries: readonly (readonly [string, number])[]): Counts {
  const sums = new Map<string, number>();
  for (const [key, count] of entries) sums.set(key, (sums.get(key) ?? 0) + count);
  return Object.fromEntries(sums);
}

/** Adds up the repetitions of each step, or its totals in several runs. */
export function sumByStep(totals: readonly StepTotal[]): StepTotal[] {
  const add = (a: StepTotal, b: StepTotal): StepTotal => ({
    ...a,
    ...Object.fromEntries(SUMS.map((key) => [key, a[key] + b[key]])),
    ...Object.fromEntries(COUNTS.map((key) => [key, countsOf([a, b].flatMap((one) => Object.entries(one[key])))])),
    maxMs: Math.max(a.maxMs, b.maxMs),
  });
  const sums = new Map<string, StepTotal>();
  for (const one of totals) {
    const earlier = sums.get(one.step);
    sums.set(one.step, earlier ? add(earlier, one) : one);
  }
  return [...sums.values()].sort((a, b) => inNumericOrder(a.step, b.step));
}
