/** Reassembles frames from a byte stream (TCP) that arrives in chunks of any size. */
import {
  type Authenticators,
  type Decoded,
  type DropReason,
  declaredLength,
  decodeWithin,
  HEADER_BYTES,
  MAX_STREAM_BYTES,
} from './frame.ts';

export class StreamDecoder {
  readonly #cluster: number;
  readonly #authenticators: Authenticators;
  #chunks: Uint8Array[] = [];
  #pending = 0;
  /** Bytes needed to make progress: the header size until a header has arrived, then the frame's length. */
  #needed = HEADER_BYTES;
  #framingError: DropReason | undefined;

  constructor(cluster: number, authenticators: Authenticators) {
    this.#cluster = cluster;
    this.#authenticators = authenticators;
  }

  /**
   * Why framing was lost, if it was. The host then closes the connection, and later chunks are ignored. Intact frames
   * that are rejected (foreign cluster, unauthentic, malformed) do not affect framing.
   */
  get framingError(): DropReason | undefined {
    return this.#framingError;
  }

  /** Bytes buffered for an incomplete frame. If the stream ends while this is above 0, it was truncated. */
  get pendingBytes(): number {
    return this.#pending;
  }

  /**
   * Returns the frames that this chunk completes, in order. The chunk is retained, so it must not be modified
   * afterwards.
   */
  push(chunk: Uint8Array): Decoded[] {
    const out: Decoded[] = [];
    if (this.#framingError !== undefined || chunk.length === 0) return out;
    this.#chunks.push(chunk);
    this.#pending += chunk.length;
    // Concatenate only once there are enough bytes, so that many small chunks take linear time.
    if (this.#pending < this.#needed) return out;
    const bytes = this.#joined();
    let at = 0;
    for (;;) {
      this.#needed = HEADER_BYTES;
      if (bytes.length - at < HEADER_BYTES) break;
      const length = declaredLength(bytes.subarray(at), MAX_STREAM_BYTES);
      if (typeof length === 'string') return this.#fail(out, length);
      this.#needed = length;
      if (bytes.length - at < length) break;
      const frame = bytes.subarray(at, at + length);
      const decoded = decodeWithin(frame, MAX_STREAM_BYTES, this.#cluster, this.#authenticators);
      // If the checksum fails, the length may be corrupt too, so framing is lost.
      if ('dropped' in decoded && decoded.dropped === 'corrupted') return this.#fail(out, 'corrupted');
      out.push(decoded);
      at += length;
    }
    this.#pending = bytes.length - at;
    this.#chunks = this.#pending === 0 ? [] : [bytes.subarray(at)];
    return out;
  }

  #joined(): Uint8Array {
    const [only] = this.#chunks;
    if (this.#chunks.length === 1 && only !== undefined) return only;
    const bytes = new Uint8Array(this.#pending);
    let at = 0;
    for (const chunk of this.#chunks) {
      bytes.set(chunk, at);
      at += chunk.length;
    }
    return bytes;
  }

  #fail(out: Decoded[], reason: DropReason): Decoded[] {
    this.#framingError = reason;
    this.#chunks = [];
    this.#pending = 0;
    out.push({ dropped: reason });
    return out;
  }
}
