/**
 * Closed forms for the rounds until all members are informed, for large n. There are two phases: exponential growth
 * while few are informed, then a tail in which the uninformed remainder shrinks.
 *
 * The formula commonly quoted for "gossip", log2 n + log2 log2 n, describes neither push (log2 n + ln n: Pittel 1987)
 * nor push-pull (log3 n + log2 ln n: Karp et al. 2000). Nor does loss divide the rounds by 1 - loss: it lowers push's
 * growth factor from 1 + f to 1 + f(1 - loss), and turns pull's tail from doubly exponential to exponential, which no
 * constant factor describes.
 */
import type { GossipMode } from './dissemination.ts';

export interface RoundsEstimate {
  /** Rounds while few members are informed. */
  readonly growth: number;
  /** Rounds once most members are informed. */
  readonly tail: number;
  /** growth + tail. Omits an additive constant of about one round; the tests have the measured values. */
  readonly rounds: number;
}

/**
 * Returns the rounds until all members are informed, with `fanout` contacts per member and round, and message loss rate
 * `loss` < 1.
 */
export function closedFormRounds(mode: GossipMode, n: number, fanout: number, loss = 0): RoundsEstimate {
  if (n <= 1) return { growth: 0, tail: 0, rounds: 0 };
  const growth = Math.log(n) / Math.log(growthFactor(mode, fanout, loss));
  const tail = tailRounds(mode, n, fanout, loss);
  return { growth, tail, rounds: growth + tail };
}

/**
 * Returns the per-round growth factor of the informed members while they are few. A pull needs two messages to arrive.
 */
export function growthFactor(mode: GossipMode, fanout: number, loss: number): number {
  const pDelivery = 1 - loss;
  const pushed = mode === 'pull' ? 0 : fanout * pDelivery;
  const pulled = mode === 'push' ? 0 : fanout * pDelivery * pDelivery;
  return 1 + pushed + pulled;
}

function tailRounds(mode: GossipMode, n: number, fanout: number, loss: number): number {
  const pDelivery = 1 - loss;
  if (mode === 'push') return Math.log(n) / (fanout * pDelivery);
  // While pulls rarely fail, the uninformed fraction u becomes u^(1 + fanout) each round.
  const pPullFails = 1 - pDelivery * pDelivery;
  const maxReduction = Math.min(n, 1 / pPullFails);
  const fastRounds = Math.log(Math.max(1, Math.log(maxReduction))) / Math.log(1 + fanout);
  // Once failed pulls dominate, the uninformed fraction shrinks by a constant factor each round.
  const shrink = fanout * (Math.log(1 / pPullFails) + (mode === 'push-pull' ? pDelivery : 0));
  return fastRounds + (maxReduction < n ? Math.log(n / maxReduction) / shrink : 0);
}
