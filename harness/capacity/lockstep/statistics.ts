/** Mean and standard deviation over runs. */

export interface Moments {
  /** null if there are no samples. */
  readonly mean: number | null;
  /** Sample standard deviation (divisor n - 1); null for fewer than two samples. */
  readonly sd: number | null;
}

export function moments(values: readonly number[]): Moments {
  const count = values.length;
  if (count === 0) return { mean: null, sd: null };
  const mean = values.reduce((sum, value) => sum + value, 0) / count;
  if (count === 1) return { mean, sd: null };
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  return { mean, sd: Math.sqrt(squares / (count - 1)) };
}
