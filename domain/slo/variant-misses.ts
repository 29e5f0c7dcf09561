/** An SLO such as `in 2 of 3 runs` allows for chance, and not for a variant that misses it nearly every time. */

import { plural } from '../../util/format.ts';
import type { RunVerdict, SloResult } from '../model/verdict.ts';
import { binomialTail } from './binomial.ts';
import { sloKey } from './run-totals.ts';
import type { Slo } from './slo-file.ts';

/** From this many misses, a variant keeps the SLO from being met. They fail it once they are significant. */
const MIN_MISSES = 3;
const LEVEL = 0.005;
const MIN_FRACTION = 0.8;

export class VariantMisses {
  /** By SLO and variant: whether each run missed it. */
  readonly #results = new Map<string, Map<number, boolean[]>>();

  add({ slos, recoveries }: Pick<RunVerdict, 'slos' | 'recoveries'>): void {
    const variant = recoveries?.[0]?.variant;
    if (variant === undefined) return;
    for (const slo of slos.filter((each) => each.status !== 'unknown'))
      this.#results
        .getOrInsertComputed(sloKey(slo), () => new Map())
        .getOrInsertComputed(variant, () => [])
        .push(slo.status !== 'met');
  }

  /** Returns the result of all runs, unless it was met and a variant contradicts that. */
  judge<Result extends Omit<SloResult, 'status'> & { readonly status?: SloResult['status'] | undefined }>(
    { threshold }: Slo,
    result: Result,
  ): Result & { readonly suspectVariant?: number } {
    if (result.status !== 'met' || typeof threshold.runs !== 'number' || threshold.runs < 0.5) return result;
    const [worst] = [...(this.#results.get(sloKey(result)) ?? [])]
      .map(([variant, runs]) => ({ variant, runs: runs.length, misses: runs.filter(Boolean).length }))
      .filter(({ runs, misses }) => misses >= MIN_FRACTION * runs)
      .sort((a, b) => b.misses - a.misses);
    if (worst === undefined) return result;
    const reason = `variant ${worst.variant} missed it in ${worst.misses} of its ${plural(worst.runs, 'run')}`;
    if (binomialTail(worst.misses, worst.runs, 1 - threshold.runs) <= LEVEL)
      return { ...result, reason, status: 'missed' };
    const doubt = worst.misses >= MIN_MISSES && { status: 'unknown' as const };
    return { ...result, reason, suspectVariant: worst.variant, ...doubt };
  }
}
