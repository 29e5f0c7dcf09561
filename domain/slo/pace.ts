/** Steps wait for the service, so a build that recovers sooner meets the same faults in less time. */
import { median } from '../../util/statistics.ts';
import type { SummarizedRun } from './summary.ts';

type Runs = readonly Pick<SummarizedRun, 'steps'>[];

/** A run whose steps ended early is short, but not fast. */
const typicalLoadMs = (runs: Runs): number =>
  median(runs.flatMap(({ steps }) => (steps === undefined || steps.stop !== undefined ? [] : steps.loadMs)));

/** Returns how many times as fast the new runs got through their steps. It is 1 if either side has no such run. */
export function paceOf(before: Runs, after: Runs): number {
  const ratio = typicalLoadMs(before) / typicalLoadMs(after);
  return Number.isFinite(ratio) ? ratio : 1;
}
