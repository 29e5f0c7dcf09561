/**
 * The simulator's event queue: a 4-ary heap on typed arrays, ordered by (time, sequence). Events with equal times fire
 * in scheduling order, which keeps runs deterministic.
 */
export class EventQueue<T> {
  #times = new Float64Array(1024);
  #sequences = new Float64Array(1024);
  /**
   * Each event's index in `#items`, followed by the free indexes. Events stay in place, because every move of a
   * reference passes the garbage collector's write barrier.
   */
  #slots = new Int32Array(1024);
  readonly #items: (T | undefined)[] = [];
  #size = 0;
  #sequence = 0;
  /**
   * An event that preceded all others when it was added, kept outside the heap.
   * A packet mostly arrives before any timer fires, and would otherwise
   * rise through the whole heap only to be removed next.
   */
  #first: T | undefined;
  #firstTime = Number.POSITIVE_INFINITY;

  get size(): number {
    return this.#size + (this.#first === undefined ? 0 : 1);
  }

  /** Time of the next event; Infinity if there is none. */
  get nextTime(): number {
    return Math.min(this.#firstTime, this.#heapTime());
  }

  #heapTime(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : (this.#times[0] as number);
  }

  push(time: number, item: T): void {
    if (this.#first === undefined && time < this.#heapTime()) {
      this.#first = item;
      this.#firstTime = time;
    } else this.#pushToHeap(time, item);
  }

  #pushToHeap(time: number, item: T): void {
    if (this.#size === this.#times.length) this.#grow();
    const sequence = this.#sequence++;
    const times = this.#times;
    const sequences = this.#sequences;
    const slots = this.#slots;
    let at = this.#size++;
    const slot = at < this.#items.length ? (slots[at] as number) : at;
    this.#items[slot] = item;
    // The newest event has the largest sequence, so a parent of equal time stays above it.
    while (at > 0) {
      const parent = (at - 1) >> 2;
      if ((times[parent] as number) <= time) break;
      times[at] = times[parent] as number;
      sequences[at] = sequences[parent] as number;
      slots[at] = slots[parent] as number;
      at = parent;
    }
    times[at] = time;
    sequences[at] = sequence;
    slots[at] = slot;
  }

  /** Removes and returns the next event; undefined if there is none. */
  pop(): T | undefined {
    const first = this.#first;
    // An event of equal time in the heap was added later.
    if (first === undefined || this.#heapTime() < this.#firstTime) return this.#popFromHeap();
    this.#first = undefined;
    this.#firstTime = Number.POSITIVE_INFINITY;
    return first;
  }

  #popFromHeap(): T | undefined {
    if (this.#size === 0) return undefined;
    const slot = this.#slots[0] as number;
    const top = this.#items[slot];
    this.#items[slot] = undefined;
    if (--this.#size > 0) this.#siftDown();
    this.#slots[this.#size] = slot;
    return top;
  }

  /** Moves the event just past the heap's end to the root, and sifts it down. */
  #siftDown(): void {
    const times = this.#times;
    const sequences = this.#sequences;
    const slots = this.#slots;
    const size = this.#size;
    const time = times[size] as number;
    const sequence = sequences[size] as number;
    let at = 0;
    for (;;) {
      const first = 4 * at + 1;
      if (first >= size) break;
      let best = first;
      const end = Math.min(first + 4, size);
      for (let child = first + 1; child < end; child++) {
        const a = times[child] as number;
        const b = times[best] as number;
        // Arithmetic instead of a branch, which the CPU could not predict.
        if (a !== b) best += (child - best) & -+(a < b);
        else if ((sequences[child] as number) < (sequences[best] as number)) best = child;
      }
      const bestTime = times[best] as number;
      if (bestTime > time || (bestTime === time && (sequences[best] as number) > sequence)) break;
      times[at] = bestTime;
      sequences[at] = sequences[best] as number;
      slots[at] = slots[best] as number;
      at = best;
    }
    times[at] = time;
    sequences[at] = sequence;
    slots[at] = slots[size] as number;
  }

  #grow(): void {
    const times = new Float64Array(this.#times.length * 2);
    times.set(this.#times);
    this.#times = times;
    const sequences = new Float64Array(this.#sequences.length * 2);
    sequences.set(this.#sequences);
    this.#sequences = sequences;
    const slots = new Int32Array(this.#slots.length * 2);
    slots.set(this.#slots);
    this.#slots = slots;
  }
}
