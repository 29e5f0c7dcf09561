import { hypgeom } from 'jstat';

/** How many of one build's runs had an event. Only the runs that could show it are counted. */
export interface Frequency {
  readonly count: number;
  readonly runs: number;
}

/** Fisher's exact test: the probability that at least so many of the runs with an event are on the new side. */
export const fisherP = (before: Frequency, after: Frequency): number =>
  hypgeom.cdf(before.count, before.runs + after.runs, before.count + after.count, before.runs);
