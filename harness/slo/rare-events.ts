/** The statistics of events that few runs have, and only on one side: new log messages, and outliers. */
import type { SelectedRuns } from './compared-runs.ts';

/** Fisher's exact test: the probability that at least `after` of the runs with the event are on the new side. */
export function fisherP(before: number, after: number, runs: SelectedRuns): number {
  const [a, b, total] = [runs.before.length, runs.after.length, before + after];
  let p = 0;
  for (let count = after; count <= Math.min(total, b); count++)
    p += Math.exp(logChoose(b, count) + logChoose(a, total - count) - logChoose(a + b, total));
  return Math.min(1, p);
}

function logChoose(n: number, k: number): number {
  let sum = 0;
  for (let index = 0; index < k; index++) sum += Math.log((n - index) / (index + 1));
  return sum;
}

/** 4 of 10 runs against none. */
export const NOTABLE_P = 0.05;

/** Identical builds seldom get to the last look, so it can have the higher level. */
const LEVELS = { last: 0.025, earlier: 0.01 };
/** A repeated scenario also tests the rates of its events, and all its looks get this level. */
const REPEATED_LEVEL = 0.004;
/** A gate of few scenarios already spends most of its 5% on the metrics. */
const MIN_COMPARISONS = 4;

export const rareEventLevel = ({ look }: SelectedRuns, comparisons: number): number =>
  (look?.isRepeated ? REPEATED_LEVEL : LEVELS[look?.next === undefined ? 'last' : 'earlier']) /
  Math.max(MIN_COMPARISONS, comparisons);

/** An event that stays below this fraction of the runs would not be significant at the last look either. */
const MIN_FRACTION = 0.15;

/** Whether an event in these runs, by index, is worth another look. One that did not recur since the last is not. */
export const isWorthRuns = (runs: readonly number[], { after, look }: SelectedRuns): boolean =>
  look?.isEarly === true ||
  runs.length >= MIN_FRACTION * after.length ||
  (look?.previous === undefined ? look?.isRepeated !== true : runs.every((run) => run >= (look.previous ?? 0)));
