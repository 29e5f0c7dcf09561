/** Counts a member's traffic by message kind, one interval at a time. */
import type { StreamCount, TrafficLine } from '../../domain/model/history.ts';
import { segmentsOf } from '../../domain/model/recorded/packet-headers.ts';

/**
 * Bootstrap often takes a few milliseconds, which a count per second cannot resolve. So this many first messages are
 * timed.
 */
const MAX_FIRST_SENDS = 100;

/** Messages and bytes of one kind since the last `take`. Hot paths keep this object and increment it directly. */
export interface KindCount {
  /** `channel.kind` */
  readonly name: string;
  sent: number;
  sentBytes: number;
  received: number;
  receivedBytes: number;
}

export class TrafficMeter {
  /** Sorted by name. */
  readonly #kinds: KindCount[] = [];
  #dropped = new Map<string, number>();
  #streamed: Record<'sent' | 'received', Record<string, StreamCount>> | undefined;
  #firstSends: [time: number, bytes: number][] | undefined;

  /** With `timesFirstSends`, the first interval also has the times given to `sentAt`. */
  constructor(timesFirstSends = false) {
    if (timesFirstSends) this.#firstSends = [];
  }

  /** Returns the counters of a message kind, always as the same object. */
  of(name: string): KindCount {
    const known = this.#kinds.find((kind) => kind.name === name);
    if (known !== undefined) return known;
    const kind = { name, sent: 0, sentBytes: 0, received: 0, receivedBytes: 0 };
    this.#kinds.push(kind);
    this.#kinds.sort((a, b) => (a.name < b.name ? -1 : 1));
    return kind;
  }

  sent(name: string, bytes: number): void {
    const kind = this.of(name);
    kind.sent++;
    kind.sentBytes += bytes;
  }

  received(name: string, bytes: number): void {
    const kind = this.of(name);
    kind.received++;
    kind.receivedBytes += bytes;
  }

  /** Notes when a counted message was sent, in ns. */
  sentAt(time: number, bytes: number): void {
    if (this.#firstSends !== undefined && this.#firstSends.length < MAX_FIRST_SENDS)
      this.#firstSends.push([time, bytes]);
  }

  /** Notes that a counted message went over TCP. */
  streamed(direction: 'sent' | 'received', name: string, bytes: number): void {
    this.#streamed ??= { sent: {}, received: {} };
    const counts = this.#streamed[direction];
    const known = counts[name];
    counts[name] = [(known?.[0] ?? 0) + 1, (known?.[1] ?? 0) + segmentsOf(bytes)];
  }

  dropped(reason: string): void {
    this.#dropped.set(reason, (this.#dropped.get(reason) ?? 0) + 1);
  }

  /** Returns the counts, sorted by name, and resets them to zero. */
  take(): Pick<TrafficLine, 'sent' | 'received' | 'streamed' | 'firstSends' | 'dropped'> {
    const sent: Record<string, [number, number]> = {};
    const received: Record<string, [number, number]> = {};
    for (const kind of this.#kinds) {
      if (kind.sent > 0) sent[kind.name] = [kind.sent, kind.sentBytes];
      if (kind.received > 0) received[kind.name] = [kind.received, kind.receivedBytes];
      kind.sent = 0;
      kind.sentBytes = 0;
      kind.received = 0;
      kind.receivedBytes = 0;
    }
    const streamed = this.#streamed;
    const firstSends = this.#firstSends;
    const dropped = this.#takeDropped();
    this.#streamed = undefined;
    this.#firstSends = undefined;
    if (streamed === undefined && firstSends === undefined) return { sent, received, dropped };
    if (streamed !== undefined && firstSends === undefined) return { sent, received, streamed, dropped };
    return { sent, received, ...(streamed && { streamed }), ...(firstSends?.length && { firstSends }), dropped };
  }

  #takeDropped(): TrafficLine['dropped'] {
    // Most members drop nothing most of the time.
    if (this.#dropped.size === 0) return {};
    const dropped = Object.fromEntries([...this.#dropped].sort(([a], [b]) => (a < b ? -1 : 1)));
    this.#dropped.clear();
    return dropped;
  }
}
