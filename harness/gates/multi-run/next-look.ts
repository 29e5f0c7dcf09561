/** Decides whether a gate takes more pairs of runs. */
import { lookAt } from '../../slo/looks.ts';
import type { Pairing, Summary } from '../../slo/summary.ts';
import { type ComparedSummary, compareRuns, hasRegression } from './comparison.ts';
import { createSloRuns, hasMissedRecoveries, runsOfSuspectVariants, type SloBudget } from './slo-runs.ts';

export interface LookRules {
  /** Without it, no run is added for an SLO. */
  readonly sloBudget?: SloBudget | undefined;
  /** The SLOs must then be decided in spite of a regression. */
  readonly allowRegression?: boolean | undefined;
  /**
   * May choose the plans of the runs up to `nextLook`. Returns whether they are needed even if the comparison of all
   * pairs would stop.
   */
  followUp?(
    before: Summary['runs'],
    after: Summary['runs'],
    suspectPairs: readonly number[],
    nextLook: number,
  ): boolean;
}

export const invalidRuns = ({ runs }: Pick<Summary, 'runs'>): number[] =>
  runs.flatMap(({ verdict }, index) => (verdict === 'invalid' ? index : []));

/** Returns a function that gives the number of pairs to go on to, or undefined to stop. */
export function createNextLook(pairing: Pairing, rules: LookRules, log: (line: string) => void) {
  const sloRuns = createSloRuns(rules.sloBudget, log);
  return (before: ComparedSummary, after: ComparedSummary, risingPairs: readonly number[] = []): number | undefined => {
    if (hasMissedRecoveries(after)) return undefined;
    const [comparison, invalid, wanted] = [compareRuns(before, after), invalidRuns(after), sloRuns(after)];
    const forSlos = wanted && Math.max(wanted, lookAt(pairing, wanted).runs);
    // A regression may be allowed, and a violation may not.
    if (invalid.length === 0 && hasRegression(comparison)) return rules.allowRegression ? forSlos : undefined;
    const suspects = [...invalid, ...risingPairs, ...comparison.suspectPairs, ...runsOfSuspectVariants(after)];
    const further = lookAt(pairing, after.runs.length).next;
    const looksWorse = further && rules.followUp?.(before.runs, after.runs, suspects, further);
    return forSlos ?? comparison.nextLook ?? (looksWorse || invalid.length > 0 ? further : undefined);
  };
}
