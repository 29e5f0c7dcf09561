/**
 * A timer queue: one real timer over a binary heap. Callbacks fire in time order, ties in insertion order, and never
 * early.
 */
interface TimerEntry {
  readonly time: number;
  readonly order: number;
  readonly callback: () => void;
}

const MAX_DELAY_MS = 1_000_000_000;
/** A round of callbacks yields to socket I/O after this long, even if more timers are overdue. */
const MAX_ROUND_NS = 10e6;

function isBefore(a: TimerEntry, b: TimerEntry): boolean {
  return a.time < b.time || (a.time === b.time && a.order < b.order);
}

export class TimerQueue {
  readonly #now: () => number;
  readonly #heap: TimerEntry[] = [];
  #order = 0;
  #timer: NodeJS.Timeout | undefined;
  #armedFor = Number.POSITIVE_INFINITY;
  #closed = false;

  /** `now` is the clock that all times refer to, in ns. */
  constructor(now: () => number) {
    this.#now = now;
  }

  at(time: number, callback: () => void): void {
    if (this.#closed) return;
    const heap = this.#heap;
    const entry = { time, order: this.#order++, callback };
    let i = heap.length;
    while (i > 0) {
      const parent = (i - 1) >> 1;
      const parentEntry = heap[parent] as TimerEntry;
      if (!isBefore(entry, parentEntry)) break;
      heap[i] = parentEntry;
      i = parent;
    }
    heap[i] = entry;
    if (time < this.#armedFor) this.#arm();
  }

  /** Cancels all timers and ignores any added later. */
  close(): void {
    this.#closed = true;
    this.#heap.length = 0;
    clearTimeout(this.#timer);
  }

  #arm(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#armedFor = Number.POSITIVE_INFINITY;
    const first = this.#heap[0];
    if (first === undefined || this.#closed) return;
    this.#armedFor = first.time;
    const delayMs = Math.min(MAX_DELAY_MS, Math.max(0, Math.ceil((first.time - this.#now()) / 1e6)));
    this.#timer = setTimeout(() => this.#fire(), delayMs);
  }

  #fire(): void {
    // The real timer may fire early by this clock; entries that are not due yet are rearmed. An entry that a callback
    // adds for the current time waits for the next round, so that socket I/O can run. One added for an earlier time
    // runs in this round: otherwise a lagging process would advance a chain by only one timer per round, and might
    // never catch up.
    const roundStart = this.#now();
    const firstNewOrder = this.#order;
    this.#armedFor = Number.NEGATIVE_INFINITY;
    try {
      for (let first = this.#heap[0]; first !== undefined; first = this.#heap[0]) {
        if (first.time > roundStart || (first.order >= firstNewOrder && this.#now() - roundStart > MAX_ROUND_NS)) break;
        this.#pop();
        first.callback();
      }
    } finally {
      this.#arm();
    }
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1] as TimerEntry, heap[child] as TimerEntry)) child++;
      if (!isBefore(heap[child] as TimerEntry, last)) break;
      heap[i] = heap[child] as TimerEntry;
      i = child;
    }
    heap[i] = last;
  }
}
