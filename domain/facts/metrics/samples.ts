/**
 * A multiset of durations, stored as integer µs; values in other units are likewise stored to a thousandth. Large ones
 * switch to an HDR histogram, which makes ranks accurate to four digits. Count, sum, minimum and maximum are always
 * exact.
 */
import { InvariantError } from '../../../util/errors.ts';
import { createHistogram, type Histogram, type JsHistogram } from './histogram.ts';

const US_PER_MS = 1000;
/** Above this many values, a histogram is used. */
const MAX_EXACT_VALUES = 10_000;
/** Significant digits of the histogram. Output shows three. */
export const DIGITS = 4;

/** Samples as plain data, for another thread. */
export interface SamplesData {
  readonly values: readonly (readonly [us: number, count: number])[];
  readonly totals: readonly [count: number, sum: number, min: number, max: number];
}

export class Samples {
  /** Undefined after the switch to a histogram. */
  #values: number[] | undefined = [];
  #sorted: Float64Array | undefined;
  #histogram: Histogram | undefined;
  #count = 0;
  #sum = 0;
  #min = Number.POSITIVE_INFINITY;
  #max = 0;

  /** Records a duration, rounded to µs. A negative one, caused by inexact clocks, counts as 0. Throws on NaN. */
  record(ms: number, count = 1): void {
    // The histogram would record NaN and Infinity as 0.
    if (!Number.isFinite(ms)) throw new InvariantError(`a duration of ${ms} ms was measured`);
    if (count === 0) return;
    const us = Math.max(0, Math.round(ms * US_PER_MS));
    this.#store(us, count);
    this.#count += count;
    this.#sum += us * count;
    this.#min = Math.min(this.#min, us);
    this.#max = Math.max(this.#max, us);
  }

  #store(us: number, count: number): void {
    const values = this.#values;
    if (values === undefined || values.length + count > MAX_EXACT_VALUES) {
      this.#asHistogram().recordValueWithCount(us, count);
    } else for (let added = 0; added < count; added++) values.push(us);
  }

  #asHistogram(): Histogram {
    // Buckets of 8 or 16 bits would overflow silently.
    this.#histogram ??= createHistogram(DIGITS);
    for (const us of this.#values ?? []) this.#histogram.recordValue(us);
    this.#values = undefined;
    return this.#histogram;
  }

  add(other: Samples): this {
    if (other.#values === undefined) this.#asHistogram().add(other.#asHistogram());
    else for (const us of other.#values) this.#store(us, 1);
    this.#count += other.#count;
    this.#sum += other.#sum;
    this.#min = Math.min(this.#min, other.#min);
    this.#max = Math.max(this.#max, other.#max);
    return this;
  }

  toData(): SamplesData {
    const values: [number, number][] = [];
    this.forEachAscending((us, count) => values.push([us, count]));
    return { values, totals: [this.#count, this.#sum, this.#min, this.#max] };
  }

  static fromData({ values, totals }: SamplesData): Samples {
    const samples = new Samples();
    for (const [us, count] of values) samples.#store(us, count);
    [samples.#count, samples.#sum, samples.#min, samples.#max] = totals;
    return samples;
  }

  get count(): number {
    return this.#count;
  }

  get mean(): number {
    return this.#sum / this.#count / US_PER_MS;
  }

  /** Returns the value of this rank, counted from 1, or Infinity if there are fewer values. */
  at(rank: number): number {
    if (rank > this.#count) return Number.POSITIVE_INFINITY;
    if (rank === 1 || rank === this.#count) return (rank === 1 ? this.#min : this.#max) / US_PER_MS;
    if (this.#values === undefined) {
      const top = this.#asHistogram().getValueAtPercentile((100 * (rank - 0.5)) / this.#count);
      // A bucket's bounds may lie outside the range of recorded values.
      return Math.max(this.#min, Math.min(this.#max, top)) / US_PER_MS;
    }
    return (this.#inOrder(this.#values)[rank - 1] ?? 0) / US_PER_MS;
  }

  /** Visits the values as they are stored, in µs. A bucket of the histogram is given by its lowest value. */
  forEachAscending(visit: (us: number, count: number) => void): void {
    if (this.#values !== undefined) {
      for (const us of this.#inOrder(this.#values)) visit(us, 1);
      return;
    }
    const histogram = this.#asHistogram() as JsHistogram;
    for (let index = 0; index < histogram.countsArrayLength; index++) {
      const count = histogram.getCountAtIndex(index);
      if (count > 0) visit(histogram.valueFromIndex(index), count);
    }
  }

  #inOrder(values: readonly number[]): Float64Array {
    if (this.#sorted?.length !== this.#count) this.#sorted = new Float64Array(values).sort();
    return this.#sorted;
  }
}
