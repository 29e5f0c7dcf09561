/**
 * Updates that wait for messages that are sent anyway (SWIM, section 4.1). Those sent least often go first, each at
 * most a given number of times, and a newer update about a subject replaces the older one.
 */

interface Waiting<T> {
  update: T;
  bytes: number;
  /** How often it was taken; `DONE`: often enough, so it is not in the list. */
  sent: number;
  before: Waiting<T> | undefined;
  next: Waiting<T> | undefined;
}

const DONE = -1;

/** After a partition an update about each member waits, so no step passes more of them than it takes. */
export class PiggybackQueue<T> {
  /** They are linked in the order in which they go: by times sent, then by the time at which they got there. */
  #first: Waiting<T> | undefined;
  /** By times sent: the last one that was sent so often. */
  readonly #last: (Waiting<T> | undefined)[] = [undefined];
  readonly #bySubject = new Map<string, Waiting<T>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Replaces the waiting update about this subject; the new one starts at zero. `bytes`: its encoded size. */
  put(subject: string, update: T, bytes: number): void {
    let waiting = this.#bySubject.get(subject);
    if (waiting === undefined) {
      waiting = { update, bytes, sent: DONE, before: undefined, next: undefined };
      this.#bySubject.set(subject, waiting);
    }
    if (waiting.sent === DONE) this.#size++;
    else this.#unlink(waiting);
    waiting.update = update;
    waiting.bytes = bytes;
    waiting.sent = 0;
    this.#link(waiting, waiting);
  }

  /**
   * Returns up to `entries` updates of together at most `bytes`, fewest-sent first, and counts them as sent; one that was
   * sent `limit` times is dropped.
   */
  take(entries: number, bytes: number, limit: number): T[] {
    const updates: T[] = [];
    const taken = this.#first;
    let rest = taken;
    for (let left = bytes; rest !== undefined && updates.length < entries && rest.bytes <= left; rest = rest.next) {
      left -= rest.bytes;
      updates.push(rest.update);
      if (this.#last[rest.sent] === rest) this.#last[rest.sent] = undefined;
    }
    this.#first = rest;
    if (rest !== undefined) rest.before = undefined;
    this.#putBack(taken, updates.length, limit);
    return updates;
  }

  /** Counts so many as sent, from `first` on. Those that were sent equally often move together. */
  #putBack(first: Waiting<T> | undefined, count: number, limit: number): void {
    let group = first;
    let waiting = first;
    for (let left = count; waiting !== undefined && left > 0; left--) {
      const { next, sent }: Waiting<T> = waiting;
      if (sent + 1 >= limit) {
        waiting.sent = DONE;
        this.#size--;
      } else {
        waiting.sent++;
        if (left === 1 || next?.sent !== sent) {
          this.#link(group as Waiting<T>, waiting);
          group = next;
        }
      }
      waiting = next;
    }
  }

  #unlink(waiting: Waiting<T>): void {
    const { before, next, sent } = waiting;
    if (before === undefined) this.#first = next;
    else before.next = next;
    if (next !== undefined) next.before = before;
    if (this.#last[sent] === waiting) this.#last[sent] = before?.sent === sent ? before : undefined;
  }

  /** Places a chain of those that were sent equally often behind all that were sent as often or less often. */
  #link(from: Waiting<T>, to: Waiting<T>): void {
    const last = this.#last;
    if (to.sent === last.length) last.push(undefined);
    let before: Waiting<T> | undefined;
    for (let sent = to.sent; before === undefined && sent >= 0; sent--) before = last[sent];
    const next = before === undefined ? this.#first : before.next;
    from.before = before;
    to.next = next;
    if (before === undefined) this.#first = from;
    else before.next = from;
    if (next !== undefined) next.before = to;
    last[to.sent] = to;
  }
}
