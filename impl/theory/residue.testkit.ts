/** The residue of rumor mongering for large n, by the formulas of Demers et al. 1987, section 1.4. */
import type { GossipMode } from './dissemination.ts';

/**
 * Returns the residue for counter with feedback, sequential contacts and no reset: the root below 1 of s =
 * e^{-(k+1)(1-s)}, for k >= 1. Table 1 of the paper (synchronous rounds, with reset) has lower values.
 */
export function residueOfCounter(k: number): number {
  return solveResidue(k + 1);
}

/** Returns the residue after `m` pushes per member to random targets: s = e^{-m}. */
export function residueOfTraffic(m: number): number {
  return Math.exp(-m);
}

/** Returns the minimum pushes per member that reduce the residue to `s`. */
export function trafficOfResidue(s: number): number {
  return -Math.log(s);
}

/**
 * Returns the uninformed fraction after one more round of anti-entropy: p² for pull, p e^{-(1-p)} (about p/e) for push,
 * and both factors for push-pull.
 */
export function antiEntropyStep(mode: GossipMode, p: number): number {
  const pull = mode === 'push' ? 1 : p;
  const push = mode === 'pull' ? 1 : Math.exp(-(1 - p));
  return p * pull * push;
}

/**
 * Returns the root below 1 of s = e^{-c(1-s)}, or 1 if c <= 1. Uses bisection, because iteration converges slowly near
 * c = 1.
 */
export function solveResidue(c: number): number {
  if (c <= 1) return 1;
  let low = 0;
  // s - e^{-c(1-s)} is positive between the root and 1, with its maximum where c e^{-c(1-s)} = 1.
  let high = 1 - Math.log(c) / c;
  for (let i = 0; i < 100; i++) {
    const middle = (low + high) / 2;
    if (middle < Math.exp(-c * (1 - middle))) low = middle;
    else high = middle;
  }
  return high;
}
