/** The parts of the load in which a backlog can be told from the effects of faults. */

import { linksOf } from '../../../nemesis/contract/fault.ts';
import { effectOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';

/** In less time, a burst looks like a trend. */
const MIN_LENGTH = 3000 * NS_PER_MS;
/** Real clusters switch a fault by messages to the processes. */
const SWITCH_TIME = 200 * NS_PER_MS;
/** Heavier loss holds messages back, as senders back off. */
const MAX_LOSS_RATE = 0.1;

/** Times are in ns. */
export interface SteadyInterval {
  readonly from: number;
  readonly until: number;
  /** The types of the faults that are active throughout. */
  readonly faults: readonly string[];
}

/** A limit or a mild link fault only lowers what the cluster can carry. Any other fault may hold messages back. */
function isSteady(fault: PlannedFault): boolean {
  const { isPassive, limit, lossRate = 0 } = effectOf(fault);
  if (isPassive || limit?.resource === 'cpu' || limit?.resource === 'queue-ms') return true;
  return linksOf(fault) !== undefined && lossRate <= MAX_LOSS_RATE;
}

/** Returns the intervals up to `end` in which no fault or member starts or ends, and all active faults are steady. */
export function steadyIntervals({ plan, timeline, cluster }: CheckContext, end: number): SteadyInterval[] {
  const steady = new Set(plan.faults.filter(isSteady).map(({ id }) => id));
  const margin = cluster === 'sim' ? 0 : SWITCH_TIME;
  const changes = [...timeline.faults, ...[...timeline.uptimes.values()].flat()]
    .flatMap(({ from, until }) => [from, until])
    .filter((time) => time < end)
    .sort((a, b) => a - b);
  return changes.flatMap((change, index) => {
    const [from, until] = [change + margin, changes[index + 1] ?? end];
    if (until - from < MIN_LENGTH) return [];
    const active = timeline.faults.filter((fault) => fault.from < until && fault.until > from);
    if (!active.every(({ id }) => steady.has(id))) return [];
    return { from, until, faults: [...new Set(active.map(({ kind }) => kind))] };
  });
}
