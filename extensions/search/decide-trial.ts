/**
 * Runs a trial until its properties can be judged. Short plans with a light load find bugs fastest, but may end before
 * a checker has its evidence: every read went to a member that was down, or a crashed member was back before anyone had
 * to detect it. Such a plan runs again for longer, with the same faults and operations. The longer plan is the one that
 * is stored and replayed.
 */

import type { Plan } from '../../domain/model/plan.ts';
import type { PropertyResult } from '../../domain/model/verdict.ts';
import type { PlanCatalog } from '../../harness/plan/check-plan.ts';
import { withExtendedCrashes } from '../../harness/plan/check-windows.ts';
import type { TrialDependencies } from '../../harness/run/analyzer.ts';
import { withLongerLoad } from './generate/longer-load.ts';
import { undecidedProperties } from './tally.ts';
import { runTrialOrUnknown, type TrialResult, violatedProperties } from './trial.ts';

/** The additional load of each attempt. After the last one, the trial stays unknown. */
const EXTENSIONS_MS = [5000, 20_000, 80_000];

export interface FinishedTrial {
  readonly plan: Plan;
  readonly result: TrialResult;
}

interface DecideOptions {
  readonly catalog: PlanCatalog;
  readonly deps: TrialDependencies;
  readonly ratePerSecond?: number | undefined;
  readonly measures?: boolean | undefined;
}

/**
 * Returns the protocols whose further load may decide a property. None helps against a failure of the run or of a
 * checker.
 */
function channelsToLoad(plan: Plan, { name, channel }: PropertyResult): string[] {
  if (channel !== undefined) return [channel];
  return name === 'answered' ? plan.workloads.map((workload) => workload.channel) : [];
}

export function decideTrial(plan: Plan, { catalog, deps, ratePerSecond, measures }: DecideOptions): FinishedTrial {
  const first = runTrialOrUnknown(plan, deps, { measures });
  // Two searches are compared by the metrics of equal plans, and only one of them may have needed more time.
  const { metrics, metricBounds } = first;
  let trial = { plan, result: first };
  let base = plan;
  const channels: string[] = [];
  for (const timeMs of EXTENSIONS_MS) {
    const { properties } = trial.result;
    const undecided = undecidedProperties(properties).filter((property) => channelsToLoad(plan, property).length > 0);
    if (undecided.length === 0 || violatedProperties(properties).length > 0) break;
    if (undecided.some(({ name }) => name === 'detection')) base = withExtendedCrashes(plan, catalog.protocols);
    channels.push(...undecided.flatMap((property) => channelsToLoad(plan, property)));
    const longer = withLongerLoad(base, { timeMs, channels, ratePerSecond }, catalog);
    if (longer === undefined) break;
    trial = { plan: longer, result: { ...runTrialOrUnknown(longer, deps, {}), metrics, metricBounds } };
  }
  return trial;
}
