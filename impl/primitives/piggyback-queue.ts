/**
 * Updates waiting to be piggybacked on other messages (SWIM, section 4.1). The least transmitted go first, each a
 * limited number of times, and a newer update about a subject replaces the older one.
 */
import { declareItemBytes, messageBytes } from '../wire/data.ts';

interface QueuedUpdate<T> {
  update: T;
  bytes: number;
  /** The exact encoded size, measured once for all transmissions. `bytes` may be an upper bound. */
  wireBytes: number;
  /** Transmission count, or `DONE` once the update has reached its limit and left the list. */
  sent: number;
  previous: QueuedUpdate<T> | undefined;
  next: QueuedUpdate<T> | undefined;
}

const DONE = -1;

/**
 * A linked list, so that a send touches only the updates it takes: after a partition there is one queued for every
 * member.
 */
export class PiggybackQueue<T> {
  /** Head of the list, which is ordered by transmission count, then FIFO. */
  #first: QueuedUpdate<T> | undefined;
  /** The last node with each transmission count. */
  readonly #last: (QueuedUpdate<T> | undefined)[] = [undefined];
  readonly #bySubject = new Map<string, QueuedUpdate<T>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Queues an update with a count of zero, replacing any other about this subject. `bytes` is its encoded size. */
  put(subject: string, update: T, bytes: number): void {
    let node = this.#bySubject.get(subject);
    if (node === undefined) {
      node = { update, bytes, wireBytes: 0, sent: DONE, previous: undefined, next: undefined };
      this.#bySubject.set(subject, node);
    }
    if (node.sent === DONE) this.#size++;
    else this.#unlink(node);
    node.update = update;
    node.bytes = bytes;
    node.wireBytes = messageBytes(update);
    node.sent = 0;
    this.#link(node, node);
  }

  /**
   * Returns up to `entries` updates totalling at most `bytes`, least transmitted first, and increments their counts. An
   * update is dropped once it reaches `maxTransmissions`.
   */
  take(entries: number, bytes: number, maxTransmissions: number): T[] {
    // `push` would reserve 17 slots for every message.
    const updates = new Array<T>(Math.max(0, Math.min(entries, this.#size)));
    let count = 0;
    const taken = this.#first;
    let cursor = taken;
    let remaining = bytes;
    let wireBytes = 0;
    while (cursor !== undefined && count < entries && cursor.bytes <= remaining) {
      remaining -= cursor.bytes;
      wireBytes += cursor.wireBytes;
      updates[count++] = cursor.update;
      if (this.#last[cursor.sent] === cursor) this.#last[cursor.sent] = undefined;
      cursor = cursor.next;
    }
    this.#first = cursor;
    if (cursor !== undefined) cursor.previous = undefined;
    if (count < updates.length) updates.length = count;
    this.#requeue(taken, count, maxTransmissions);
    declareItemBytes(updates, wireBytes);
    return updates;
  }

  /**
   * Increments the counts of `count` nodes from `first` on, and relinks them. Nodes with equal counts move as one
   * chain.
   */
  #requeue(first: QueuedUpdate<T> | undefined, count: number, maxTransmissions: number): void {
    let group = first;
    let node = first;
    for (let remaining = count; node !== undefined && remaining > 0; remaining--) {
      const { next, sent }: QueuedUpdate<T> = node;
      if (sent + 1 >= maxTransmissions) {
        node.sent = DONE;
        this.#size--;
      } else {
        node.sent++;
        if (remaining === 1 || next?.sent !== sent) {
          this.#link(group as QueuedUpdate<T>, node);
          group = next;
        }
      }
      node = next;
    }
  }

  #unlink(node: QueuedUpdate<T>): void {
    const { previous, next, sent } = node;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next !== undefined) next.previous = previous;
    if (this.#last[sent] === node) this.#last[sent] = previous?.sent === sent ? previous : undefined;
  }

  /** Inserts a chain of nodes with equal counts after all nodes with the same or a lower count. */
  #link(from: QueuedUpdate<T>, to: QueuedUpdate<T>): void {
    const last = this.#last;
    if (to.sent === last.length) last.push(undefined);
    let previous: QueuedUpdate<T> | undefined;
    for (let sent = to.sent; previous === undefined && sent >= 0; sent--) previous = last[sent];
    const next = previous === undefined ? this.#first : previous.next;
    from.previous = previous;
    to.next = next;
    if (previous === undefined) this.#first = from;
    else previous.next = from;
    if (next !== undefined) next.previous = to;
    last[to.sent] = to;
  }
}
