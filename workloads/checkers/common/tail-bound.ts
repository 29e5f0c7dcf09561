/** A tail bound for testing observed misses against a claimed rate. */

/**
 * Returns an upper bound on the probability that `count` independent values in [0, 1], each with expectation at most
 * `rate`, average `mean` or more: exp(-count · KL(mean ‖ rate)) (Hoeffding 1963, theorem 1). Only the values' range
 * matters, so misses within one broadcast may be correlated. If at most χ values are mutually dependent, pass `count` /
 * χ (Janson 2004, theorem 2.1).
 */
export function chernoffBound(mean: number, rate: number, count: number): number {
  if (mean <= rate) return 1;
  if (rate <= 0) return 0;
  const complementTerm = mean >= 1 ? 0 : (1 - mean) * Math.log((1 - mean) / (1 - rate));
  const divergence = mean * Math.log(mean / rate) + complementTerm;
  return Math.exp(-count * divergence);
}
