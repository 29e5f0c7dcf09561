/** Mean and standard deviation over runs. */
import { mean, stdev } from 'jstat';

export interface Moments {
  /** null if there are no samples. */
  readonly mean: number | null;
  /** Sample standard deviation (divisor n - 1); null for fewer than two samples. */
  readonly sd: number | null;
}

export const moments = (values: readonly number[]): Moments => ({
  mean: values.length === 0 ? null : mean([...values]),
  sd: values.length < 2 ? null : stdev([...values], true),
});
