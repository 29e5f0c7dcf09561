/**
 * Updates that wait for messages that are sent anyway (SWIM, section 4.1). Those sent least often go first, each at
 * most a given number of times, and a newer update about a subject replaces the older one.
 */

interface Waiting<T> {
  readonly subject: string;
  update: T;
  bytes: number;
  /** How often it was taken. */
  sent: number;
  before: Waiting<T> | undefined;
  next: Waiting<T> | undefined;
}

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
      waiting = { subject, update, bytes, sent: 0, before: undefined, next: undefined };
      this.#bySubject.set(subject, waiting);
      this.#size++;
    } else {
      this.#unlink(waiting);
      waiting.update = update;
      waiting.bytes = bytes;
      waiting.sent = 0;
    }
    this.#link(waiting);
  }

  /**
   * Returns up to `entries` updates of together at most `bytes`, fewest-sent first, and counts them as sent; one that was
   * sent `limit` times is dropped.
   */
  take(entries: number, bytes: number, limit: number): T[] {
    const updates: T[] = [];
    let taken = this.#first;
    let left = bytes;
    // All of them leave the list before any comes back: it must stand behind those that were not taken.
    for (let next = taken; next !== undefined && updates.length < entries && next.bytes <= left; next = next.next) {
      left -= next.bytes;
      updates.push(next.update);
      this.#unlink(next);
    }
    for (let count = updates.length; count > 0; count--) {
      const waiting = taken as Waiting<T>;
      taken = waiting.next;
      if (++waiting.sent < limit) this.#link(waiting);
      else {
        this.#bySubject.delete(waiting.subject);
        this.#size--;
      }
    }
    return updates;
  }

  /** Leaves its own links as they are. */
  #unlink(waiting: Waiting<T>): void {
    const { before, next, sent } = waiting;
    if (before === undefined) this.#first = next;
    else before.next = next;
    if (next !== undefined) next.before = before;
    if (this.#last[sent] === waiting) this.#last[sent] = before?.sent === sent ? before : undefined;
  }

  /** Places it behind all that were sent as often or less often. */
  #link(waiting: Waiting<T>): void {
    const last = this.#last;
    if (waiting.sent === last.length) last.push(undefined);
    let before: Waiting<T> | undefined;
    for (let sent = waiting.sent; before === undefined && sent >= 0; sent--) before = last[sent];
    const next = before === undefined ? this.#first : before.next;
    waiting.before = before;
    waiting.next = next;
    if (before === undefined) this.#first = waiting;
    else before.next = waiting;
    if (next !== undefined) next.before = waiting;
    last[waiting.sent] = waiting;
  }
}
