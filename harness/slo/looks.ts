/**
 * The group-sequential design of a paired gate: when it looks at its runs, and how much of the significance level each
 * look spends.
 */
import type { Pairing } from './summary.ts';

export interface Look extends Pick<Pairing, 'comparisons' | 'isRepeated' | 'primary'> {
  /** The pairs that the look needs. */
  readonly runs: number;
  /** Its fraction of the significance level. Those of all looks add up to 1. */
  readonly alphaFraction: number;
  /** The pairs of the next look. Undefined at the last. */
  readonly next: number | undefined;
  /** The pairs of the previous look that spent any of the level. */
  readonly previous?: number | undefined;
  /** It comes before the first look that spends any of the level, and can only stop for futility, that is, pass. */
  readonly isEarly?: boolean;
}

/** Most of what seems worse by chance at the first look no longer does after so many more pairs. */
const RECHECK_PAIRS = 4;

/**
 * Returns the look that this many pairs have reached or are on the way to. There are up to three, evenly spaced, and
 * with `minRuns` up to three more that can only pass: two early ones, and one soon after the first.
 */
export function lookAt(pairing: Pairing, pairs: number): Look {
  const { runs: first, minRuns = first, maxRuns, comparisons, isRepeated, primary } = pairing;
  const shared = { comparisons, isRepeated, primary };
  const halfway = Math.ceil((minRuns + first) / 2);
  const [early, next = first] = new Set([minRuns, halfway].filter((look) => look >= pairs && look < first));
  if (early !== undefined) return { runs: early, alphaFraction: 0, next, isEarly: true, ...shared };
  const last = Math.max(first, maxRuns);
  const second = Math.ceil((first + last) / 2);
  const recheck = pairing.minRuns === undefined ? second : Math.min(second, first + RECHECK_PAIRS);
  if (first < pairs && pairs <= recheck && recheck < second)
    return { runs: recheck, alphaFraction: 0, previous: first, next: second, ...shared };
  const looks = [first, second, last];
  const runs = looks.find((look) => look >= pairs) ?? last;
  const previous = looks.findLast((look) => look < runs);
  // Lan and DeMets's Pocock-type function spends much at the first look, where a clear regression should end the gate.
  const spentBy = (look = 0): number => Math.log(1 + ((Math.E - 1) * look) / last);
  return {
    runs,
    alphaFraction: spentBy(runs) - spentBy(previous),
    previous,
    next: [recheck, second, last].find((look) => look > runs),
    ...shared,
  };
}
