/**
 * What the limit of hearsay's packet queue means for a comparison. It can lengthen times, but it adds no traffic, so a
 * build that floods the network still regresses.
 */
import { INJECTOR_LIMIT, INJECTOR_LIMIT_HINT } from '../../nemesis/contract/injector.ts';
import { median } from '../../util/statistics.ts';
import type { ComparedRow, SkippedMetric } from './compare.ts';
import type { SummarizedRun } from './summary.ts';
import { isTime } from './wait-floor.ts';

type Runs = readonly Pick<SummarizedRun, 'injectorLimit'>[];

/** A queue that is behind for this long caps the traffic, and so can make two different builds look alike. */
const SUSTAINED_MS = 1000;

/** A dropped packet may never be sent again, so it can explain any time. */
const typicalLossMs = (runs: Runs): number =>
  median(runs.map(({ injectorLimit: limit }) => (limit?.dropped ? Number.MAX_SAFE_INTEGER : (limit?.behindMs ?? 0)))) ||
  0;

/** Returns the changes of times that are no larger than what the queue added on the slower side. */
export function changesByInjector(rows: readonly ComparedRow[], before: Runs, after: Runs): SkippedMetric[] {
  const addedMs = typicalLossMs(after) - typicalLossMs(before);
  return rows.flatMap((row) => {
    const { figure, change } = row;
    if (!isTime(figure.name) || (change !== 'worse' && change !== 'better')) return [];
    const limitMs = change === 'worse' ? addedMs : -addedMs;
    const isExplained = limitMs > 0 && Math.abs(row.after - row.before) <= limitMs;
    return isExplained ? { figure, reason: INJECTOR_LIMIT, isDue: change === 'worse' } : [];
  });
}

/** Returns why the comparison must not pass, or no line. */
export function injectorDoubts(before: Runs, after: Runs): string[] {
  const [isOld, isNew] = [before, after].map((runs) => typicalLossMs(runs) >= SUSTAINED_MS);
  if (!isOld && !isNew) return [];
  const which = isOld && isNew ? 'either build' : `the ${isNew ? 'new' : 'old'} build`;
  return [`${INJECTOR_LIMIT} with ${which}: ${INJECTOR_LIMIT_HINT}`];
}
