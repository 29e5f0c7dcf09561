/** What changed about the kinds of message that both builds log. */
import { median } from '../../util/statistics.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { type EventCounter, findRises, type RateRise } from '../event-rates.ts';
import { fisherP, NOTABLE_P } from '../rare-events.ts';
import type { Occurrences } from './occurrences.ts';

/** The median new run must have this many times the messages of the worst old run. */
const FLOOD_FACTOR = 10;

/** One chance event logs a burst of lines, so this counts the recoveries in which a kind occurs. */
export function risesOf(
  kinds: readonly Occurrences[],
  selected: SelectedRuns,
  comparisons: number,
): Map<Occurrences, RateRise> {
  const counterOf =
    (kind: Occurrences): EventCounter =>
    ({ side, run, index }) =>
      Number(kind[side].get(run)?.recoveries?.includes(index) === true);
  return findRises(
    kinds.map((kind) => [kind, counterOf(kind)]),
    selected,
    comparisons,
  );
}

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
    (code) => !old.includes(code) && fisherP(0, added.filter((each) => each === code).length, selected) <= NOTABLE_P,
  );
}
