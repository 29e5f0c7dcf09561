/** Finds out whether the new build elects or replaces its leaders more often after a fault. */
import type { LeaderChange } from '../model/results/recoveries.ts';
import type { SelectedRuns } from './compared-runs.ts';
import { type EventCounter, findRises, type RateRise } from './event-rates.ts';

/** One election may or may not return the old leader, and one change may take many elections. */
const COUNTS = {
  changes: ({ hasChanged }: LeaderChange) => Number(hasChanged),
  elections: ({ elections }: LeaderChange) => elections,
};

export interface LeaderRise {
  readonly role: string;
  readonly event: keyof typeof COUNTS;
  readonly rise: RateRise;
}

export function compareLeaders(selected: SelectedRuns, comparisons: number): LeaderRise[] {
  const all = selected.after.flatMap(({ recoveries = [] }) => recoveries.flatMap(({ leaders = [] }) => leaders));
  const events = [...new Set(all.map(({ role }) => role))].flatMap((role) =>
    (['changes', 'elections'] as const).map((event) => {
      const counter: EventCounter = ({ recovery }) => {
        const change = recovery.leaders?.find((each) => each.role === role);
        return change && COUNTS[event](change);
      };
      return [{ role, event }, counter] as const;
    }),
  );
  return [...findRises(events, selected, comparisons)].map(([event, rise]) => ({ ...event, rise }));
}
