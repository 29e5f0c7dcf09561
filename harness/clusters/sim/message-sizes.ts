/**
 * Caches encoded message sizes within a protocol step (the handling of one event), so that a message sent to many peers
 * is measured once. This is safe because a sent message must not be mutated, and no other step at the same virtual time
 * reuses the object.
 */
import { type ListSizeCache, messageBytes } from '../../../impl/wire/frame.ts';

/** Below this size, recomputing is as cheap as a lookup. */
const LARGE_BYTES = 200;

export class MessageSizes {
  #last: unknown;
  #lastBytes = 0;
  /** Sizes of earlier large messages at virtual time `#at`, for steps that send several messages to several peers. */
  #large: Map<unknown, number> | undefined;
  #at = 0;

  /**
   * Returns the encoded size in bytes, without the frame. `now` is virtual time in ns; `listCache` is the sender's, for
   * this protocol.
   */
  of(message: unknown, now: number, listCache?: ListSizeCache): number {
    if (now !== this.#at) {
      this.#at = now;
      this.#last = undefined;
      // Replace the map: a cleared one would retain its old messages until the next full GC.
      this.#large = undefined;
    }
    if (message === this.#last && message !== undefined) return this.#lastBytes;
    if (this.#last !== undefined && this.#lastBytes >= LARGE_BYTES) {
      this.#large ??= new Map();
      this.#large.set(this.#last, this.#lastBytes);
    }
    const bytes = this.#large?.get(message) ?? messageBytes(message, listCache);
    this.#last = message;
    this.#lastBytes = bytes;
    return bytes;
  }
}
