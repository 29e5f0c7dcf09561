/**
 * Imports only the core of hdr-histogram-js. The full package takes 50 ms to load, and adds 90 kB to the playground.
 */
import type { Histogram } from 'hdr-histogram-js';
import int32 from 'hdr-histogram-js/dist/Int32Histogram.js';

export type { Histogram, JsHistogram } from 'hdr-histogram-js';

// The default export of this CommonJS module is its class in the tests, and its `exports` in the bundles.
const Int32Histogram = int32.default ?? int32;

/** Returns an empty histogram that grows with its values. */
export function createHistogram(significantDigits: number): Histogram {
  const histogram = new Int32Histogram(1, 2, significantDigits);
  histogram.autoResize = true;
  return histogram;
}
