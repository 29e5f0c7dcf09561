/** How many of one build's runs had an event. Only the runs that could show it are counted. */
export interface Frequency {
  readonly count: number;
  readonly runs: number;
}

/** Fisher's exact test: the probability that at least so many of the runs with an event are on the new side. */
export function fisherP(before: Frequency, after: Frequency): number {
  const total = before.count + after.count;
  const all = logChoose(before.runs + after.runs, total);
  let p = 0;
  for (let count = after.count; count <= Math.min(total, after.runs); count++)
    p += Math.exp(logChoose(after.runs, count) + logChoose(before.runs, total - count) - all);
  return Math.min(1, p);
}

function logChoose(n: number, k: number): number {
  let sum = 0;
  for (let index = 0; index < k; index++) sum += Math.log((n - index) / (index + 1));
  return sum;
}
