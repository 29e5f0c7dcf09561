/** A count over time. Keeps the maximum of each short time bucket, so that brief peaks stay visible. */
import { BINS } from './recording.ts';

const BUCKET_MS = 5;

export class Curve {
  value = 0;
  readonly #peaks: number[] = [];
  readonly #lastValues: number[] = [];

  add(ms: number, delta: number): void {
    if (delta === 0) return;
    const bucket = Math.floor(ms / BUCKET_MS);
    this.#peaks[bucket] = Math.max(this.#peaks[bucket] ?? this.value, this.value + delta);
    this.value += delta;
    this.#lastValues[bucket] = this.value;
  }

  /** Returns the peak count in each of `BINS` time bins, as a fraction of `maxCount`. */
  fractions(endMs: number, maxCount: number): Float32Array {
    const fractions = new Float32Array(BINS);
    let [bucket, last] = [0, 0];
    for (let bin = 0; bin < BINS; bin++) {
      let peak = last;
      for (; bucket * BUCKET_MS < ((bin + 1) / BINS) * endMs; bucket++) {
        peak = Math.max(peak, this.#peaks[bucket] ?? 0);
        last = this.#lastValues[bucket] ?? last;
      }
      fractions[bin] = peak / maxCount;
    }
    return fractions;
  }
}
