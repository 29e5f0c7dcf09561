/**
 * A reorder buffer. Lines from real members reach the controller through separate pipes, so they can arrive out of
 * timestamp order. Each line is buffered briefly and emitted in time order. A line that misses the window is emitted
 * out of order, never dropped.
 */
import type { HistoryLine, HistorySink } from '../../domain/model/history.ts';

/** A line may be this much older than the newest one and still be emitted in order. */
const REORDER_WINDOW_NS = 300e6;

export class LineSorter {
  readonly #sink: HistorySink;
  #buffered: { time: number; order: number; line: HistoryLine }[] = [];
  #order = 0;
  #newest = 0;
  #flushedAt = 0;

  constructor(sink: HistorySink) {
    this.#sink = sink;
  }

  add(line: HistoryLine): void {
    const time = line.type === 'environment' ? 0 : line.time;
    this.#buffered.push({ time, order: this.#order++, line });
    if (time > this.#newest) this.#newest = time;
    // Sorting once per window keeps the cost per line logarithmic.
    if (this.#newest - this.#flushedAt > 2 * REORDER_WINDOW_NS) this.#flush(this.#newest - REORDER_WINDOW_NS);
  }

  /** Flushes all remaining lines in order. */
  end(): void {
    this.#flush(Number.POSITIVE_INFINITY);
  }

  #flush(until: number): void {
    this.#flushedAt = until;
    this.#buffered.sort((a, b) => a.time - b.time || a.order - b.order);
    const first = this.#buffered.findIndex((entry) => entry.time > until);
    const ready = first < 0 ? this.#buffered : this.#buffered.slice(0, first);
    this.#buffered = first < 0 ? [] : this.#buffered.slice(first);
    for (const entry of ready) this.#sink(entry.line);
  }
}
