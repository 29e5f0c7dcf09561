/**
 * memberlist's parameters that scale with cluster size (util.go), and Lifeguard's shrinking suspicion timeout
 * (suspicion.go; arXiv 1707.00788, section IV-B).
 */

/** Keeps rounding errors in a logarithm from changing the result of Math.floor. */
const EPSILON = 1e-6;

/** Returns `multiplier` · max(1, log10 n) · interval. As in memberlist, log10 n is truncated to thousandths. */
export function suspicionTimeoutMs(multiplier: number, n: number, probeIntervalMs: number): number {
  const scale = Math.max(1000, Math.floor(1000 * Math.log10(Math.max(1, n)) + EPSILON));
  return (multiplier * scale * probeIntervalMs) / 1000;
}

/** Returns `multiplier` · ⌈log10(n+1)⌉, by counting digits. */
export function retransmitLimit(multiplier: number, n: number): number {
  let digits = 0;
  for (let power = 1; power < n + 1; power *= 10) digits++;
  return multiplier * digits;
}

/**
 * Returns the time left of a suspicion that has `confirmations` of the k expected; zero or less once it has expired.
 * The timeout is rounded down to an integer before `elapsedMs` is subtracted.
 */
export function remainingSuspicionMs(
  confirmations: number,
  k: number,
  elapsedMs: number,
  minMs: number,
  maxMs: number,
): number {
  const fraction = Math.log(confirmations + 1) / Math.log(k + 1);
  const raw = maxMs - fraction * (maxMs - minMs);
  return Math.max(minMs, Math.floor(raw + EPSILON)) - elapsedMs;
}

export interface Suspicion {
  readonly life: number;
  readonly incarnation: number;
  /** Monotonic ms. */
  readonly startedAt: number;
  readonly minMs: number;
  readonly maxMs: number;
  /** Maximum number of confirmations that shorten the timeout. With 0, the timeout is always the minimum. */
  readonly k: number;
  /** The member that started the suspicion, then those that confirmed it. */
  readonly suspecters: Set<string>;
}

/**
 * Returns how many confirmations to expect. As in memberlist, none if there are too few members besides the suspecter
 * and the suspect.
 */
export function expectedConfirmations(confirmations: number, n: number): number {
  return n - 2 < confirmations ? 0 : confirmations;
}

export function confirmationsOf(suspicion: Suspicion): number {
  return suspicion.suspecters.size - 1;
}

/** Records `by` if it is a new, independent confirmation, and returns whether it was. */
export function confirm(suspicion: Suspicion, by: string): boolean {
  if (confirmationsOf(suspicion) >= suspicion.k || suspicion.suspecters.has(by)) return false;
  suspicion.suspecters.add(by);
  return true;
}

/** Returns the milliseconds from `now` until the suspicion expires. */
export function remainingOf(suspicion: Suspicion, now: number): number {
  const { k, minMs, maxMs, startedAt } = suspicion;
  if (k === 0) return minMs - (now - startedAt);
  return remainingSuspicionMs(confirmationsOf(suspicion), k, now - startedAt, minMs, maxMs);
}
