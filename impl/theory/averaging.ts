/**
 * Per-cycle reduction of the expected variance in pairwise averaging, for large n (Jelasity, Montresor, Babaoglu 2005,
 * section 4), and of the potential in push-sum (Kempe, Dobra, Gehrke 2003, section 2). A cycle is n exchanges. Assumes
 * atomic exchanges; otherwise mass is not conserved and the estimates converge to a wrong value.
 */

export type PairSelection = 'random' | 'sequential' | 'matching' | 'push-sum';

/**
 * Returns E 2^{-φ}, where φ is a member's number of exchanges per cycle: Poisson(2) for random pairs, 1 + Poisson(1) if
 * each member initiates one, exactly 2 for two matchings. For `sequential` this is the first cycle's factor; later
 * cycles are slightly better (about 0.294), because neighbours in the order become correlated.
 */
export function varianceFactor(pairs: PairSelection, n: number): number {
  switch (pairs) {
    case 'random':
      return 1 / Math.E;
    case 'sequential':
      return 1 / (2 * Math.sqrt(Math.E));
    case 'matching':
      return 1 / 4;
    case 'push-sum':
      return 1 / 2 - 1 / (2 * n);
  }
}
