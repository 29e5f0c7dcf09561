/** Returns the probability of at least `count` events in `trials` independent ones. */
export function binomialTail(count: number, trials: number, chance: number): number {
  let [sum, logTerm] = [0, trials * Math.log1p(-chance)];
  for (let each = 0; each <= trials; each++) {
    if (each >= count) sum += Math.exp(logTerm);
    logTerm += Math.log((chance * (trials - each)) / ((1 - chance) * (each + 1)));
  }
  return Math.min(1, sum);
}
