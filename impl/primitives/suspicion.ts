/**
 * Suspicion timeout and retransmission limit, both logarithmic in the cluster size (SWIM, Das, Gupta, Motivala 2002,
 * sections 4.1 and 5: λ log n, with 3⌈ln(n+1)⌉ in the authors' experiments).
 */

/** ⌈ln(n+1)⌉ for common cluster sizes. It is needed for every message with updates. */
const LOGARITHMS = Uint8Array.from({ length: 1024 }, (_, n) => logarithmOf(n));

function logarithmOf(n: number): number {
  return Math.max(1, Math.ceil(Math.log(Math.max(1, n) + 1)));
}

/**
 * Returns `multiplier` · ⌈ln(n+1)⌉, and at least `multiplier`; n includes this member. No power of e is an integer, so
 * the ceiling never depends on the last bit of the logarithm.
 */
export function logarithmicLimit(multiplier: number, n: number): number {
  return multiplier * (LOGARITHMS[n] ?? logarithmOf(n));
}

/** Returns how long a member stays suspect before it is declared dead. */
export function suspicionTimeoutMs(multiplier: number, n: number, probeIntervalMs: number): number {
  return logarithmicLimit(multiplier, n) * probeIntervalMs;
}
