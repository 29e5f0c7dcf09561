/**
 * A member's uplink, where no kernel provides one. Datagrams wait in a bounded queue. TCP keeps its data in socket
 * buffers, so it gets the rest of the rate, and does not fill that queue.
 */
import type { TrafficLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { uplinkByMember } from '../../domain/model/plans/network.ts';
import { transmissionMs } from '../../domain/model/plans/uplink-queue.ts';
import { UPLINK_QUEUE_MS } from '../../nemesis/contract/uplinks.ts';
import { NS_PER_MS } from '../../util/time-units.ts';

/** A transfer that would wait longer is given up, as after memberlist's TCP timeout. */
const MAX_TCP_WAIT_MS = 10_000;

/** An acknowledgement does not wait behind the data of its socket. */
const waitsInSocket = (bytes: number, transport: 'udp' | 'tcp'): boolean => transport === 'tcp' && bytes > 0;

export class Uplink {
  readonly #bitsPerSecond: number;
  /** When the queue will be empty, and when the socket buffers will be too, in ns. */
  #queueEmptyAt = 0;
  #idleAt = 0;
  #longestWaitNs = 0;
  #dropped = 0;

  constructor(bitsPerSecond: number) {
    this.#bitsPerSecond = bitsPerSecond;
  }

  /** Counts the message as dropped if there is no room for it. Call this before counting it as sent. */
  drops(bytes: number, transport: 'udp' | 'tcp', now: number): boolean {
    const isFull = waitsInSocket(bytes, transport)
      ? this.#idleAt - now > MAX_TCP_WAIT_MS * NS_PER_MS
      : this.#queueEmptyAt - now > UPLINK_QUEUE_MS * NS_PER_MS;
    if (isFull) this.#dropped++;
    return isFull;
  }

  /** Returns when the message will have left, in ns, or undefined if it is dropped. */
  send(bytes: number, transport: 'udp' | 'tcp', now: number): number | undefined {
    if (this.drops(bytes, transport, now)) return undefined;
    const isBuffered = waitsInSocket(bytes, transport);
    const start = Math.max(now, isBuffered ? this.#idleAt : this.#queueEmptyAt);
    const ns = Math.round(transmissionMs(bytes, transport, this.#bitsPerSecond) * NS_PER_MS);
    this.#idleAt = Math.max(now, this.#idleAt) + ns;
    if (!isBuffered) this.#queueEmptyAt = start + ns;
    this.#longestWaitNs = Math.max(this.#longestWaitNs, start + ns - now);
    return start + ns;
  }

  /** Returns how long the uplink needs for all that it has accepted. */
  backlogNs(now: number): number {
    return Math.max(0, this.#idleAt - now);
  }

  /** Adds the longest wait and the drops since the member's previous line. */
  addTo(line: TrafficLine): TrafficLine {
    const uplinkWaitMs = this.#longestWaitNs / NS_PER_MS;
    const dropped = this.#dropped === 0 ? line.dropped : { ...line.dropped, uplink: this.#dropped };
    this.#longestWaitNs = this.backlogNs(line.time);
    this.#dropped = 0;
    return { ...line, dropped, uplinkWaitMs };
  }
}

/** Returns an uplink for each member that has a cap. */
export const createUplinks = (plan: Pick<Plan, 'network'>): ReadonlyMap<string, Uplink> =>
  new Map([...uplinkByMember(plan)].map(([member, bitsPerSecond]) => [member, new Uplink(bitsPerSecond)]));
