/** For how long views were wrong after each fault. Times are in ns. */
import { linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { elapsed } from '../metrics/sink.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import { type Intervals, mergeIntervals } from '../timeline/intervals.ts';
import { victimsOfFault } from '../victims.ts';
import type { MembershipSource } from './source.ts';
import { faultFinder, viewPeriods } from './view-periods.ts';

export interface WrongTime {
  readonly fault: FaultWindow;
  /** Whether only the views of bystanders about each other count. */
  readonly isOfBystanders: boolean;
  readonly ns: number;
  /** A view was still wrong at the final read. */
  readonly lasts: boolean;
}

/** Unless the protocol `converges`, a view need not list every member. */
export function wrongTimesOf(source: MembershipSource, planned: readonly PlannedFault[], converges: boolean) {
  const { timeline, stalls, byzantine } = source;
  const asOf = timeline.finalAt ?? timeline.lastTime;
  const members = new Set(timeline.uptimes.keys()).difference(byzantine);
  const bystandersById = new Map(planned.map((fault) => [fault.id, bystandersOf(fault, members)]));
  const [all, ofBystanders] = [new IntervalsByFault(), new IntervalsByFault()];
  const [faultOf, since] = [faultFinder(timeline), timeline.faults[0]?.from];
  if (since === undefined) return [];
  for (const periods of viewPeriods(source, ['reachable', 'down', 'paused', 'cut-off'], { since, asOf })) {
    for (const period of periods) {
      for (const wrong of period.wrong) {
        const fault = faultOf(period, wrong);
        const isMistake = period.truth.state === 'reachable' && wrong.from > period.from;
        if (fault === undefined || (!converges && wrong.entry === undefined)) continue;
        if (isMistake && stalls?.explainSuspicion(wrong.from)) continue;
        all.add(fault, wrong.from, wrong.until);
        const bystanders = bystandersById.get(fault.id);
        if (isMistake && bystanders?.has(period.observer) && bystanders.has(period.subject))
          ofBystanders.add(fault, wrong.from, wrong.until);
      }
    }
  }
  return timeline.faults.flatMap((fault) => {
    const timeOf = (isOfBystanders: boolean): WrongTime => {
      const intervals = (isOfBystanders ? ofBystanders : all).of(fault);
      const ns = intervals.reduce((sum, [from, until]) => sum + elapsed(source, from, Math.min(until, asOf)), 0);
      return { fault, isOfBystanders, ns, lasts: intervals.some(([, until]) => until > asOf) };
    };
    return (bystandersById.get(fault.id)?.size ?? 0) < 2 ? [timeOf(false)] : [timeOf(false), timeOf(true)];
  });
}

/** A fault of links that has no two sides touches every member. */
function bystandersOf(fault: PlannedFault, members: ReadonlySet<string>): ReadonlySet<string> {
  if (linksOf(fault) === undefined) return members.difference(new Set(targetsOf(fault)));
  const victims = victimsOfFault(fault, { shape: 'any' });
  return victims.length === 0 ? new Set() : members.difference(new Set(victims));
}

class IntervalsByFault {
  readonly #intervals = new Map<FaultWindow, [from: number, until: number][]>();

  add(fault: FaultWindow, from: number, until: number): void {
    const intervals = this.#intervals.getOrInsertComputed(fault, () => []);
    // A large cluster has millions, and most of them overlap one of the last two: a detection, or a recovery.
    const last = intervals.slice(-2).find((one) => one[0] <= until && from <= one[1]);
    if (last === undefined) intervals.push([from, until]);
    else [last[0], last[1]] = [Math.min(last[0], from), Math.max(last[1], until)];
  }

  of(fault: FaultWindow): Intervals {
    return mergeIntervals(this.#intervals.get(fault) ?? []);
  }
}
