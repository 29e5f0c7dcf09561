/**
 * Imports only the core of hdr-histogram-js. The full package takes 50 ms to load, and adds 90 kB to the playground.
 */
import type { Histogram } from 'hdr-histogram-js';
import { constructorFromBucketSize } from 'hdr-histogram-js/dist/JsHistogramFactory.js';

export type { Histogram, JsHistogram } from 'hdr-histogram-js';

/** Returns an empty histogram that grows with its values. */
export function createHistogram(significantDigits: number): Histogram {
  const histogram = new (constructorFromBucketSize(32))(1, 2, significantDigits);
  histogram.autoResize = true;
  return histogram;
}
