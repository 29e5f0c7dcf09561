/** When each fault of a run was active, including what it delayed and the restarts after it. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { isEmptyExtent } from '../../../domain/facts/timeline/fault-extents.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { drainMs, endsProcesses, isPermanent, type PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { timingMarginMs } from './fault-free-intervals.ts';

/** When a fault was active, ms. */
export interface ActiveWindow {
  readonly fault: PlannedFault;
  readonly from: number;
  readonly until: number;
}

/** Returns when each of the plan's faults was active. Faults that have not begun use their planned times. */
export function activeWindows({ plan, timeline, cluster }: CheckContext): readonly ActiveWindow[] {
  const marginMs = timingMarginMs({ plan, cluster });
  const recorded = new Map(timeline.faults.toReversed().map((window) => [window.id, window]));
  return plan.faults.map((fault) => activeWindowOf(fault, recorded.get(fault.id), timeline, marginMs));
}

function activeWindowOf(
  fault: PlannedFault,
  window: Timeline['faults'][number] | undefined,
  timeline: Timeline,
  marginMs: number,
): ActiveWindow {
  const from = window === undefined ? fault.atMs : window.from / NS_PER_MS;
  if (isPermanent(fault)) return { fault, from: from - marginMs, until: Number.POSITIVE_INFINITY };
  const end = window === undefined ? fault.untilMs : window.until / NS_PER_MS;
  // A kill lasts until its members are up again, which can be long after the fault's end.
  const restartMs =
    endsProcesses(fault) && window !== undefined ? restartedAt(timeline, fault, window.from) / NS_PER_MS : end;
  const extent = timeline.extentOf(fault.id);
  if (isEmptyExtent(extent)) return { fault, from, until: from };
  const until = Math.min(Math.max(end, restartMs) + drainMs(fault), extent.until / NS_PER_MS);
  return { fault, from: Math.max(from, extent.from / NS_PER_MS) - marginMs, until: until + marginMs };
}

/** Returns when all members that the fault killed were up again (ns), or Infinity if one never restarted. */
function restartedAt(timeline: Timeline, fault: PlannedFault, since: number): number {
  const restarts = targetsOf(fault).map((name) => {
    const uptimes = timeline.actualUptimes.get(name) ?? [];
    const killedIndex = countBefore(uptimes.length, (index) => (uptimes[index]?.from ?? 0) <= since) - 1;
    return uptimes[killedIndex + 1]?.from ?? (uptimes[killedIndex]?.endedBy === 'crash' ? Infinity : since);
  });
  return Math.max(...restarts);
}
