/** What changed about the kinds of message that both builds log. */
import { median } from '../../../util/statistics.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { fisherP } from '../decision/fisher.ts';
import type { Occurrences } from './occurrences.ts';

/** The median new run must have this many times the messages of the worst old run. */
const FLOOD_FACTOR = 10;

/** 4 of 10 runs against none. */
export const NOTABLE_P = 0.05;

export const runsP = (before: number, after: number, runs: SelectedRuns): number =>
  fisherP({ count: before, runs: runs.before.length }, { count: after, runs: runs.after.length });

/** Returns each side's median number of messages in a run, if the new build logs far more. */
export function floodOf(
  kind: Occurrences,
  selected: SelectedRuns,
): readonly [before: number, after: number] | undefined {
  const countsOn = (side: 'before' | 'after') => selected[side].map((_, run) => kind[side].get(run)?.count ?? 0);
  const [before, after] = [countsOn('before'), median(countsOn('after'))];
  return after >= FLOOD_FACTOR * Math.max(...before) ? [median(before), after] : undefined;
}

/** Returns the codes that no old run has, and too many new ones for chance. */
export function newCodesOf({ before, after }: Occurrences, selected: SelectedRuns): string[] {
  const [old = [], added = []] = [before, after].map((runs) => [...runs.values()].flatMap(({ codes = [] }) => codes));
  return [...new Set(added)].filter(
    (code) => !old.includes(code) && runsP(0, added.filter((each) => each === code).length, selected) <= NOTABLE_P,
  );
}
