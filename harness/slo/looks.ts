/**
 * The group-sequential design of a paired gate: when it looks at its runs, and how much of the significance level each
 * look spends.
 */
import type { Pairing } from './summary.ts';

export interface Look {
  /** The pairs that the look needs. */
  readonly runs: number;
  /** Its fraction of the significance level. Those of all looks add up to 1. */
  readonly alphaFraction: number;
  /** The pairs of the next look. Undefined at the last. */
  readonly next: number | undefined;
  /** The pairs of the previous look that was not early. */
  readonly previous?: number | undefined;
  /** It can only stop for futility, that is, pass. So it spends nothing. */
  readonly isEarly?: boolean;
  /** The number of gates that share the significance level. */
  readonly comparisons?: number | undefined;
}

/**
 * Returns the look that this many pairs have reached or are on the way to. There are up to three, evenly spaced, and
 * with `minRuns` two early ones.
 */
export function lookAt({ runs: first, minRuns = first, maxRuns, comparisons }: Pairing, pairs: number): Look {
  const halfway = Math.ceil((minRuns + first) / 2);
  const [early, next = first] = new Set([minRuns, halfway].filter((look) => look >= pairs && look < first));
  if (early !== undefined) return { runs: early, alphaFraction: 0, next, isEarly: true, comparisons };
  const last = Math.max(first, maxRuns);
  const looks = [first, Math.ceil((first + last) / 2), last];
  const runs = looks.find((look) => look >= pairs) ?? last;
  const previous = looks.findLast((look) => look < runs);
  // Lan and DeMets's Pocock-type function spends much at the first look, where a clear regression should end the gate.
  const spentBy = (look = 0): number => Math.log(1 + ((Math.E - 1) * look) / last);
  return {
    runs,
    alphaFraction: spentBy(runs) - spentBy(previous),
    previous,
    next: looks.find((look) => look > runs),
    comparisons,
  };
}
