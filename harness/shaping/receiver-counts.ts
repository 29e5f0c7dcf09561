/** Counts what one member sends by receiver, one interval at a time. */
import type { SentTo } from '../../domain/model/history.ts';
import { HEADER_BYTES, segmentsOf } from '../../domain/model/recorded/packet-headers.ts';

export class ReceiverCounts {
  readonly #counts = new Map<string, [packets: number, bytes: number, wireBytes: number]>();
  readonly #regionOf: ReadonlyMap<string, string> | undefined;

  /** With `regionOf`, which is by member, the receivers of a region are counted together. */
  constructor(regionOf?: ReadonlyMap<string, string>) {
    this.#regionOf = regionOf;
  }

  add(to: string, packets: number, bytes: number, wireBytes: number): void {
    const key = this.#regionOf === undefined ? to : this.#regionOf.get(to);
    if (key === undefined) return;
    const count = this.#counts.get(key);
    if (count === undefined) this.#counts.set(key, [packets, bytes, wireBytes]);
    else {
      count[0] += packets;
      count[1] += bytes;
      count[2] += wireBytes;
    }
  }

  /** Counts a message with the headers that it would have on the wire. */
  addMessage(to: string, bytes: number, isStream: boolean): void {
    const packets = isStream ? segmentsOf(bytes) : 1;
    this.add(to, packets, bytes, bytes + packets * HEADER_BYTES[isStream ? 'tcp' : 'udp']);
  }

  /** Returns the counts, and resets them. */
  take(): SentTo {
    const counts = Object.fromEntries(this.#counts);
    this.#counts.clear();
    return this.#regionOf === undefined ? { members: counts } : { regions: counts };
  }
}
