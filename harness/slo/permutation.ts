/** The exact permutation test of counts. Events of one cluster come in bursts, so whole clusters change sides. */
import { sumOf } from '../util/statistics.ts';

/** Larger counts are scaled down, which keeps the test exact and bounds its cost. */
const MAX_TOTAL = 2000;

/** Returns the probability that as many clusters as in `after`, drawn from all, have at least its total. */
export function permutationP(before: readonly number[], after: readonly number[]): number {
  const scale = Math.max(1, sumOf([...before, ...after]) / MAX_TOTAL);
  const counts = [...before, ...after].map((count) => Math.round(count / scale));
  const [observed, nonZero] = [sumOf(counts.slice(before.length)), counts.filter(Boolean)];
  // By the number of clusters drawn so far and their total, which is capped at the observed one.
  const chances = Array.from(
    { length: Math.min(after.length, nonZero.length) + 1 },
    () => new Float64Array(observed + 1),
  );
  chances[0]?.fill(1, 0, 1);
  for (const [index, count] of nonZero.entries()) {
    for (let drawn = Math.min(index, chances.length - 2); drawn >= 0; drawn--) {
      const [from, to] = chances.slice(drawn, drawn + 2) as [Float64Array, Float64Array];
      const isDrawn = (after.length - drawn) / (counts.length - index);
      from.forEach((chance, total) => {
        const next = Math.min(observed, total + count);
        to[next] = (to[next] ?? 0) + chance * isDrawn;
        from[total] = chance * (1 - isDrawn);
      });
    }
  }
  return Math.min(1, sumOf(chances.map((byTotal) => byTotal[observed] ?? 0)));
}
