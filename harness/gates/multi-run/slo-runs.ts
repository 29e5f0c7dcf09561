/** Takes further runs while an SLO lacks recoveries, within a budget of time. */
import { VARIANT_COUNT } from '../../plan/variants.ts';
import type { SloOverRuns } from '../../slo/over-runs.ts';
import { MAX_RUNS } from '../../slo/run-counts.ts';
import type { Summary } from '../../slo/summary.ts';
import { formatDuration } from '../../util/format.ts';

export interface SloBudget {
  /** No further round starts this long after the first one ended. */
  readonly ms: number;
  readonly maxRuns?: number | undefined;
}

/** Whether an SLO was missed in a way that further runs do not take back. */
export const hasMissedRecoveries = ({ slos = [] }: Pick<Summary, 'slos'>): boolean =>
  slos.some(({ recoveries, status }) => recoveries !== undefined && status === 'missed');

function furtherRuns({ recoveries, count = 0, suspectVariant }: SloOverRuns): number {
  if (suspectVariant !== undefined) return VARIANT_COUNT;
  // More runs do not help if most recoveries are measured too coarsely.
  return recoveries === undefined || 2 * (recoveries.met + recoveries.missed) < count ? 0 : recoveries.furtherClusters;
}

/** Returns a function that gives the number of runs to go on to, or undefined to stop. */
export function createSloRuns(
  budget: SloBudget | undefined,
  log: (line: string) => void,
  now = () => performance.now(),
) {
  let deadlineMs: number | undefined;
  return (summary: Pick<Summary, 'slos' | 'runs'>): number | undefined => {
    const { slos = [], runs } = summary;
    if (budget === undefined) return undefined;
    deadlineMs ??= now() + budget.ms;
    if (hasMissedRecoveries(summary) || runs.some(({ verdict }) => verdict === 'invalid')) return undefined;
    // A round at most doubles the runs, since its misses can make the rest unnecessary.
    const more = Math.min(runs.length, Math.max(0, ...slos.map(furtherRuns)));
    const next = Math.min(budget.maxRuns ?? MAX_RUNS, runs.length + more);
    if (next <= runs.length) return undefined;
    if (now() < deadlineMs) return next;
    log(`an SLO needs more runs than fit into ${formatDuration(budget.ms)}; raise sloBudget in hearsay.yaml`);
    return undefined;
  };
}

/** Returns the indexes of the runs whose variant has missed an SLO every time. */
export function runsOfSuspectVariants({ slos = [], runs }: Pick<Summary, 'slos' | 'runs'>): number[] {
  const variants = slos.flatMap(({ suspectVariant }) => suspectVariant ?? []);
  return runs.flatMap(({ recoveries }, index) => (variants.includes(recoveries?.[0]?.variant ?? 0) ? index : []));
}
