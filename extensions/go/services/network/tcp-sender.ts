/**
 * The sending half of a TCP connection: its buffer, flow and congestion control, and what to retransmit. Segments are
 * numbered, not bytes.
 */

import { ByteQueue } from '../../../sandbox/byte-queue.ts';
import { Cubic } from './congestion-control.ts';

/** Linux tunes its buffers. These are typical sizes for a peer that does not read. */
const SEND_BUFFER_BYTES = 256 * 1024;
export const RECEIVE_BUFFER_BYTES = 128 * 1024;
/** A segment is lost if one that was sent this much later, plus a quarter of a round trip, has arrived (RFC 8985). */
const MIN_REORDER_NS = 1e6;
const NO_BYTES = new Uint8Array();

export interface DataSegment {
  readonly index: number;
  /** Empty in a FIN. */
  readonly bytes: Uint8Array;
}

interface Unacknowledged extends DataSegment {
  state: 'sent' | 'lost' | 'received';
  /** Undefined once it was retransmitted, because its round trip is then ambiguous. */
  sentAt: number | undefined;
  lastSentAt: number;
}

export interface Acknowledgement {
  /** All segments before this index have arrived. */
  readonly next: number;
  /** The index of the segment that this responds to, as in a selective acknowledgement. */
  readonly latest: number;
  /** How many bytes of the stream the receiver has room for, including those that it has. */
  readonly limit: number;
}

export class TcpSender {
  readonly #maxSegmentBytes: number;
  readonly #unsent = new ByteQueue();
  readonly #unacknowledged: Unacknowledged[] = [];
  #bufferedBytes = 0;
  #sentBytes = 0;
  #nextIndex = 0;
  #limit = RECEIVE_BUFFER_BYTES;
  readonly #congestion = new Cubic();
  #inFlight = 0;
  #fin: 'none' | 'queued' | 'sent' = 'none';
  /** The smoothed round-trip time. */
  roundTripNs = 0;

  constructor(maxSegmentBytes: number) {
    this.#maxSegmentBytes = maxSegmentBytes;
  }

  get room(): number {
    return SEND_BUFFER_BYTES - this.#bufferedBytes;
  }

  get isShut(): boolean {
    return this.#fin !== 'none';
  }

  get isIdle(): boolean {
    return this.#unacknowledged.length === 0 && this.#unsent.length === 0;
  }

  /** Whether data waits only for the receiver to read. */
  get isBlocked(): boolean {
    return this.#unacknowledged.length === 0 && this.#unsent.length > 0;
  }

  /** Whether a later segment has arrived before an earlier one. */
  get hasGap(): boolean {
    return this.#unacknowledged.some(({ state }) => state === 'received');
  }

  /** Copies as much as fits, and returns how much that is. */
  write(bytes: Uint8Array): number {
    const count = Math.min(bytes.length, this.room);
    this.#unsent.push(Buffer.from(bytes.subarray(0, count)));
    this.#bufferedBytes += count;
    return count;
  }

  shut(): void {
    if (this.#fin === 'none') this.#fin = 'queued';
  }

  /** Returns the next segment that the windows allow, lost ones first. */
  next(now: number): DataSegment | undefined {
    if (this.#inFlight >= Math.floor(this.#congestion.window)) return undefined;
    const segment = this.#unacknowledged.find(({ state }) => state === 'lost') ?? this.#cut(now);
    if (segment === undefined) return undefined;
    segment.state = 'sent';
    segment.lastSentAt = now;
    this.#inFlight++;
    return segment;
  }

  #cut(now: number): Unacknowledged | undefined {
    const count = Math.min(this.#unsent.length, this.#maxSegmentBytes, this.#limit - this.#sentBytes);
    if (count === 0) {
      if (this.#fin !== 'queued' || this.#unsent.length > 0) return undefined;
      this.#fin = 'sent';
    }
    this.#sentBytes += count;
    const bytes = count === 0 ? NO_BYTES : this.#unsent.shift(count);
    const segment: Unacknowledged = { index: this.#nextIndex++, bytes, state: 'sent', sentAt: now, lastSentAt: now };
    this.#unacknowledged.push(segment);
    return segment;
  }

  /** Returns whether the acknowledgement covers anything new. */
  acknowledge({ next, latest, limit }: Acknowledgement, now: number): boolean {
    this.#limit = Math.max(this.#limit, limit);
    let isNew = false;
    let overtakenBefore = Number.NEGATIVE_INFINITY;
    for (const segment of this.#unacknowledged) {
      if (segment.state === 'received' || (segment.index >= next && segment.index !== latest)) continue;
      if (segment.state === 'sent') this.#inFlight--;
      if (segment.index === latest && segment.sentAt !== undefined) {
        this.sample(now - segment.sentAt);
        overtakenBefore = segment.sentAt - MIN_REORDER_NS - this.roundTripNs / 4;
      }
      segment.state = 'received';
      this.#congestion.acknowledged(now, segment.lastSentAt, this.#inFlight + 1);
      isNew = true;
    }
    while (this.#unacknowledged[0]?.state === 'received')
      this.#bufferedBytes -= (this.#unacknowledged.shift() as Unacknowledged).bytes.length;
    if (latest > next) {
      const overtaken = this.#unacknowledged.filter(({ lastSentAt }) => lastSentAt < overtakenBefore);
      this.#lose(overtaken, false, now);
    }
    return isNew;
  }

  sample(roundTripNs: number): void {
    if (roundTripNs > 0) this.roundTripNs += (roundTripNs - this.roundTripNs) / (this.roundTripNs === 0 ? 1 : 8);
  }

  /** Marks the segments in gaps as lost or, after a retransmission timeout, all of them. */
  markLost(isTimeout: boolean, now: number): void {
    const end = isTimeout
      ? Number.POSITIVE_INFINITY
      : this.#unacknowledged.findLastIndex(({ state }) => state === 'received');
    this.#lose(this.#unacknowledged.slice(0, Math.max(0, end)), isTimeout, now);
  }

  #lose(segments: readonly Unacknowledged[], isTimeout: boolean, now: number): void {
    const lost = segments.filter(({ state }) => state === 'sent');
    const sentAt = lost.reduce((newest, { lastSentAt }) => Math.max(newest, lastSentAt), Number.NEGATIVE_INFINITY);
    this.#congestion.lost(now, { isTimeout, sentAt, inFlight: this.#inFlight });
    for (const segment of lost) {
      segment.state = 'lost';
      segment.sentAt = undefined;
      this.#inFlight--;
    }
  }
}
