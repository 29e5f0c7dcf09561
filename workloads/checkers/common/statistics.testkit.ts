/**
 * Binomial tail probabilities, exact up to rounding even far into the tail. They are computed as sums of term ratios in
 * log space, because the normal approximation is useless at 1e-9, where they are used.
 */

/** Returns ln n!, by Stirling's series above 10 and by the recurrence below that. The absolute error is under 1e-12. */
export function logFactorial(n: number): number {
  let x = n + 1;
  let shift = 0;
  while (x < 10) {
    shift += Math.log(x);
    x++;
  }
  const inverse = 1 / (x * x);
  const series = (1 / 12 - inverse * (1 / 360 - inverse * (1 / 1260 - inverse / 1680))) / x;
  return (x - 0.5) * Math.log(x) - x + 0.5 * Math.log(2 * Math.PI) + series - shift;
}

function logMass(n: number, k: number, p: number): number {
  return logFactorial(n) - logFactorial(k) - logFactorial(n - k) + k * Math.log(p) + (n - k) * Math.log1p(-p);
}

/** Returns P(X >= k) for X ~ Binomial(n, p). `n` and `k` must be integers. */
export function upperTail(n: number, k: number, p: number): number {
  if (k <= 0) return 1;
  if (k > n || p <= 0) return 0;
  if (p >= 1) return 1;
  if (k <= n * p) return Math.max(0, 1 - lowerTail(n, k - 1, p));
  return sumFrom(n, k, p);
}

/** Returns P(X <= k) for X ~ Binomial(n, p). */
export function lowerTail(n: number, k: number, p: number): number {
  if (k >= n) return 1;
  if (k < 0 || p >= 1) return 0;
  if (p <= 0) return 1;
  // At or above the mean, use the complement. Below it, P(X <= k) is the upper tail of the number of failures.
  if (k >= n * p) return Math.max(0, 1 - upperTail(n, k + 1, p));
  return sumFrom(n, n - k, 1 - p);
}

/** Sums the probability mass at k, k+1, ..., n. `k` must be above the mean, so that the terms decrease. */
function sumFrom(n: number, k: number, p: number): number {
  const odds = p / (1 - p);
  let term = 1;
  let sum = 1;
  for (let i = k; i < n && term > sum * 1e-17; i++) {
    term *= ((n - i) / (i + 1)) * odds;
    sum += term;
  }
  return Math.min(1, Math.exp(logMass(n, k, p) + Math.log(sum)));
}
