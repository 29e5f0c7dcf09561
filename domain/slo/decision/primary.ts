/** The primary metrics, and how large a change of each the runs exclude. */
import { specOfName } from '../../facts/metrics/format-metric.ts';
import { RECOVERY_METRICS } from '../../model/results/recoveries.ts';
import { COMPARED_METRICS, type ComparedRow } from '../compare.ts';
import type { Judged } from './judge-signals.ts';
import { LEVELS, RUNS } from './levels.ts';

/** The default primary metrics, with their names in a result. */
const TITLES: Readonly<Record<string, string>> = {
  convergence_ms: 'convergence',
  detection_ms: 'detection',
  partition_detection_ms: 'partition detection',
  bytes_per_member_second: 'bandwidth',
};
export const DEFAULT_PRIMARY: readonly string[] = Object.keys(TITLES);

/** The metrics that can be primary. A fraction of successes cannot double. */
export const PRIMARY_CHOICES: readonly string[] = [
  ...new Set([
    ...RECOVERY_METRICS,
    ...COMPARED_METRICS.flatMap(({ name, least, isBetterWhenHigher }) =>
      least === 0 || isBetterWhenHigher ? [] : name.replace(/\..*/, ''),
    ),
  ]),
];

/**
 * `open`: the runs do not exclude it. `likely`: they also show a regression. `negligible`: the values are so small that
 * a doubling could not be measured. `untested`: the event often never completed in the old build, or one build lacks it.
 */
export type Doubling = 'excluded' | 'negligible' | 'untested' | 'open' | 'likely';

export interface PrimaryResult {
  readonly metric: string;
  readonly title: string;
  readonly doubling: Doubling;
  /** The scenario is about this metric, and passes only if a doubling is excluded. */
  readonly isOwn: boolean;
  /** The typical values, as the comparison's row has them. */
  readonly before?: number;
  readonly after?: number;
  /** The upper bound of the typical value's change: as an amount, and unless the value is negligible as a ratio. */
  readonly atMostMore?: number;
  readonly atMost?: number;
  /** Of the old and the new build. */
  readonly slowRecoveries?: ComparedRow['totals'];
  readonly slowClusters?: ComparedRow['totals'];
  /** An estimate of the runs of each build that would exclude a doubling, or show one. */
  readonly runsNeeded?: number;
}

export const primaryTitle = (metric: string): string => TITLES[metric] ?? specOfName(metric)?.title ?? metric;

export const mayHaveDoubled = ({ doubling }: PrimaryResult): boolean => doubling === 'open' || doubling === 'likely';

/** An estimate from a few runs is too rough for more than this factor. */
const MAX_GROWTH = 4;

/** `views` are the judged signals of the metric: its typical value first. */
export function primaryResult(metric: string, isOwn: boolean, views: readonly Judged[]): PrimaryResult {
  const named = { metric, title: primaryTitle(metric), isOwn };
  const [typical, mean] = ['typical', 'mean'].map((test) => views.find(({ signal }) => signal.test === test));
  if (typical?.shift === undefined || mean?.shift === undefined || typical.signal.isPartial)
    return { ...named, doubling: 'untested' };
  const { row, shift } = typical;
  const runs = Math.min(...shift.values.map(({ length }) => length));
  const negligible = 2 * row.figure.least;
  const bounds = [
    { shift, more: shift.bound(LEVELS.bound) },
    { shift: mean.shift, more: mean.shift.bound(LEVELS.bound) },
  ].map(({ shift, more }) => ({ more, estimate: shift.bound(0.5), limit: Math.max(shift.base, negligible) }));
  const isExcluded = runs >= RUNS.toPass && bounds.every(({ more, limit }) => more < limit);
  const growth = bounds.map(({ more, estimate, limit }) => ((more - estimate) / Math.max(0, limit - estimate)) ** 2);
  const [slowRecoveries, slowClusters] = views.flatMap(({ row: { totals } }) => (totals ? [totals] : []));
  const atMostMore = Math.max(0, bounds[0]?.more ?? 0);
  const isLikely = row.change === 'worse' || row.possibleHarm?.isLikely;
  return {
    ...named,
    doubling: isExcluded ? (shift.base < negligible ? 'negligible' : 'excluded') : isLikely ? 'likely' : 'open',
    before: row.before,
    after: row.after,
    ...(runs >= RUNS.toPass && {
      atMostMore,
      ...(shift.base >= negligible && { atMost: 1 + atMostMore / shift.base }),
    }),
    ...(slowRecoveries && { slowRecoveries, slowClusters }),
    ...(!isExcluded && {
      runsNeeded: Math.max(RUNS.toPass, runs + 1, Math.ceil(runs * Math.min(MAX_GROWTH, Math.max(...growth) || 2))),
    }),
  };
}
