/**
 * Messages and bytes that members sent and received: in total, by kind and over time. Time is divided into buckets,
 * whose width doubles when there are too many, so that memory does not grow with the length of a run.
 */
import type { MessageCount, TrafficLine } from '../model/history.ts';
import { HEADER_BYTES, headerBytes, packetHeaderBytes } from '../model/recorded/packet-headers.ts';

const INITIAL_BUCKET_NS = 1e9;
const MAX_BUCKETS = 1024;
/** Buckets keep their initial width for this long. */
export const FINE_TRAFFIC_NS = MAX_BUCKETS * INITIAL_BUCKET_NS;

export interface TrafficTotal {
  messages: number;
  bytes: number;
}

/** What was sent of one message kind, or by one member: in total and per time bucket. */
export class SentTraffic {
  messages = 0;
  bytes = 0;
  readonly messagesAt: number[] = [];
  readonly bytesAt: number[] = [];
  /** For one member: the time that its traffic lines cover. Two lines of a real process can fall into one bucket. */
  readonly secondsAt: number[] = [];

  add(bucket: number, messages: number, bytes: number): void {
    this.messages += messages;
    this.bytes += bytes;
    this.messagesAt[bucket] = (this.messagesAt[bucket] ?? 0) + messages;
    this.bytesAt[bucket] = (this.bytesAt[bucket] ?? 0) + bytes;
  }

  /** Returns the bytes per second in a bucket that is `widthS` seconds wide. */
  rateAt(bucket: number, widthS: number): number {
    return (this.bytesAt[bucket] ?? 0) / Math.max(widthS, this.secondsAt[bucket] ?? 0);
  }

  mergeBuckets(): void {
    mergePairs(this.secondsAt);
    mergePairs(this.messagesAt);
    mergePairs(this.bytesAt);
  }
}

function mergePairs(buckets: number[]): void {
  const half = Math.ceil(buckets.length / 2);
  for (let i = 0; i < half; i++) buckets[i] = (buckets[2 * i] ?? 0) + (buckets[2 * i + 1] ?? 0);
  buckets.length = half;
}

/** The entries that one `channel.kind` adds to, so that a count takes one lookup. Each is created on first use. */
interface KindTraffic {
  readonly perPacket: number;
  sent: SentTraffic | undefined;
  liveSent: SentTraffic | undefined;
  liveReceived: SentTraffic | undefined;
  receivedOn: TrafficTotal | undefined;
}

export class Traffic {
  /** Width of a time bucket, ns. */
  bucketNs = INITIAL_BUCKET_NS;
  /** By `channel.kind`. */
  readonly kinds = new Map<string, SentTraffic>();
  readonly members = new Map<string, SentTraffic>();
  /** By member, and by protocol. */
  readonly receivedBy = new Map<string, TrafficTotal>();
  readonly receivedOn = new Map<string, TrafficTotal>();
  readonly #byKind = new Map<string, KindTraffic>();
  readonly dropped = new Map<string, number>();
  /** The messages sent over each transport. */
  readonly transports = { udp: 0, tcp: 0 };
  /**
   * By `channel.kind`, what live members sent and received. A member that has left or is permanently isolated may run,
   * but is not live. A fragmented datagram is one message here.
   */
  readonly live = { sent: new Map<string, SentTraffic>(), received: new Map<string, SentTraffic>() };
  readonly #liveSeconds: number[] = [];
  /** Member-seconds of uptime, by time bucket. */
  readonly #upSeconds: number[] = [];
  /** Bytes sent with their headers, by time bucket. */
  readonly #wireBytes: number[] = [];
  /** The IP fragments sent other than each datagram's first, by time bucket. */
  readonly #fragments: number[] = [];
  readonly #maxBuckets: number;

  constructor(maxBuckets = MAX_BUCKETS) {
    this.#maxBuckets = maxBuckets;
  }

  add(line: TrafficLine, isLive = true): void {
    while (line.time / this.bucketNs >= this.#maxBuckets) this.#widenBuckets();
    // The line's interval is assigned to the bucket that contains its midpoint.
    const bucket = Math.floor((line.since + line.time) / 2 / this.bucketNs);
    const seconds = (line.time - line.since) / 1e9;
    this.#upSeconds[bucket] = (this.#upSeconds[bucket] ?? 0) + seconds;
    if (isLive) this.#liveSeconds[bucket] = (this.#liveSeconds[bucket] ?? 0) + seconds;
    const member = this.members.getOrInsertComputed(line.member, emptySent);
    member.secondsAt[bucket] = (member.secondsAt[bucket] ?? 0) + seconds;
    const { sent, received, dropped, streamed, fragments } = line;
    if (fragments !== undefined) this.#fragments[bucket] = (this.#fragments[bucket] ?? 0) + fragments.sent;
    // for...in avoids allocating an array of entries, and destructuring by index avoids an iterator.
    for (const kind in sent) {
      const { 0: messages, 1: bytes } = sent[kind] as MessageCount;
      const counts = this.#byKind.get(kind) ?? this.#addKind(kind);
      counts.sent ??= this.kinds.getOrInsertComputed(kind, emptySent);
      counts.sent.add(bucket, messages, bytes);
      member.add(bucket, messages, bytes);
      const overTcp = counts.perPacket === HEADER_BYTES.tcp ? messages : (streamed?.sent[kind]?.[0] ?? 0);
      this.transports.tcp += overTcp;
      this.transports.udp += messages - overTcp;
      const headers = headerBytes(counts.perPacket, messages, streamed?.sent[kind]);
      this.#wireBytes[bucket] = (this.#wireBytes[bucket] ?? 0) + bytes + headers;
      if (!isLive) continue;
      counts.liveSent ??= this.live.sent.getOrInsertComputed(kind, emptySent);
      counts.liveSent.add(bucket, withoutFragments(kind, messages, fragments?.sent), bytes);
    }
    const receivedBy = this.receivedBy.getOrInsertComputed(line.member, emptyTotal);
    for (const kind in received) {
      const { 0: messages, 1: bytes } = received[kind] as MessageCount;
      const counts = this.#byKind.get(kind) ?? this.#addKind(kind);
      counts.receivedOn ??= this.receivedOn.getOrInsertComputed(channelOf(kind), emptyTotal);
      receivedBy.messages += messages;
      receivedBy.bytes += bytes;
      counts.receivedOn.messages += messages;
      counts.receivedOn.bytes += bytes;
      if (!isLive) continue;
      counts.liveReceived ??= this.live.received.getOrInsertComputed(kind, emptySent);
      counts.liveReceived.add(bucket, withoutFragments(kind, messages, fragments?.received), bytes);
    }
    for (const reason in dropped) this.dropped.set(reason, (this.dropped.get(reason) ?? 0) + (dropped[reason] ?? 0));
  }

  #addKind(kind: string): KindTraffic {
    const perPacket = packetHeaderBytes(kind);
    const counts = { perPacket, sent: undefined, liveSent: undefined, liveReceived: undefined, receivedOn: undefined };
    this.#byKind.set(kind, counts);
    return counts;
  }

  #widenBuckets(): void {
    this.bucketNs *= 2;
    for (const counts of [this.kinds, this.members, this.live.sent, this.live.received])
      for (const sent of counts.values()) sent.mergeBuckets();
    mergePairs(this.#liveSeconds);
    mergePairs(this.#upSeconds);
    mergePairs(this.#wireBytes);
    mergePairs(this.#fragments);
  }

  /** Returns the range of time buckets that lie entirely between two times in ns, or all buckets if none does. */
  bucketsWithin(from: number, until: number): readonly [first: number, end: number] {
    const first = Math.ceil(from / this.bucketNs);
    const end = Math.min(this.#upSeconds.length, Math.floor(until / this.bucketNs));
    return end > first ? [first, end] : [0, this.#upSeconds.length];
  }

  /** Returns the total uptime of all members in these time buckets, in seconds. */
  upSeconds([first, end]: readonly [number, number]): number {
    return sum(this.#upSeconds, first, end);
  }

  /** Like `upSeconds`, for live members. */
  liveSeconds([first, end]: readonly [number, number]): number {
    return sum(this.#liveSeconds, first, end);
  }

  /**
   * Returns what live members sent each other of one kind. No live member receives what is sent to one that is gone,
   * and none sent what comes from outside, so this is the lesser of the two counts.
   */
  amongLive(kind: string, buckets: readonly [number, number]): TrafficTotal {
    const both = [this.live.sent.get(kind), this.live.received.get(kind)];
    const least = (count: 'messagesAt' | 'bytesAt'): number =>
      Math.min(...both.map((counts) => sum(counts?.[count] ?? [], ...buckets)));
    return { messages: least('messagesAt'), bytes: least('bytesAt') };
  }

  /** Returns what all members sent of one kind. As in `amongLive`, a fragmented datagram is one message. */
  sentByAll(kind: string, buckets: readonly [number, number]): TrafficTotal {
    const { messagesAt = [], bytesAt = [] } = this.kinds.get(kind) ?? {};
    const messages = withoutFragments(kind, sum(messagesAt, ...buckets), sum(this.#fragments, ...buckets));
    return { messages, bytes: sum(bytesAt, ...buckets) };
  }

  /** Returns the bytes sent with their headers, per member and second, in these time buckets. */
  wireRate(buckets: readonly [number, number]): number {
    return sum(this.#wireBytes, ...buckets) / this.upSeconds(buckets);
  }
}

/** The two counters are read one after the other, so a line can have the fragments of the next one's packets. */
function withoutFragments(kind: string, packets: number, fragments = 0): number {
  return fragments > 0 && kind.endsWith('.udp') ? Math.max(0, packets - fragments) : packets;
}

export function sum(buckets: readonly number[], first: number, end: number): number {
  let total = 0;
  for (let bucket = first; bucket < end; bucket++) total += buckets[bucket] ?? 0;
  return total;
}

/** Returns the channel of `channel.kind`. */
export function channelOf(kind: string): string {
  return kind.slice(0, kind.indexOf('.'));
}

function emptySent(): SentTraffic {
  return new SentTraffic();
}

function emptyTotal(): TrafficTotal {
  return { messages: 0, bytes: 0 };
}
