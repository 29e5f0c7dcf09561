/** Rate limiting of incoming messages: one token bucket per peer, holding one second's worth of tokens. */
import type { Context, Setting } from '../protocol.ts';

export const peerLimit: Setting<number> = {
  default: 0,
  unit: 'messages',
  doc: 'Messages per second accepted from each peer, and the burst size; the excess is dropped. 0: no limit.',
  source: 'hearsay',
  min: 0,
  max: 1_000_000,
  integer: true,
  alternatives: [50, 100, 200, 500],
};

interface Bucket {
  tokens: number;
  atMs: number;
}

export class PeerLimiter {
  /** Bounded by the size of the roster. */
  readonly #buckets = new Map<string, Bucket>();

  /** Takes a token for a message from `peer`, and returns whether there was one. A `perSecond` of 0 means unlimited. */
  admits(peer: string, perSecond: number, clock: Pick<Context<never>, 'monotonic'>): boolean {
    return perSecond === 0 || this.#takeToken(peer, perSecond, clock.monotonic());
  }

  #takeToken(peer: string, perSecond: number, nowMs: number): boolean {
    const bucket = this.#buckets.getOrInsertComputed(peer, () => ({ tokens: perSecond, atMs: nowMs }));
    const gained = (Math.max(0, nowMs - bucket.atMs) * perSecond) / 1000;
    bucket.tokens = Math.min(perSecond, bucket.tokens + gained);
    bucket.atMs = nowMs;
    if (bucket.tokens < 1) return false;
    bucket.tokens--;
    return true;
  }
}
