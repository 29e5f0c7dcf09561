/** Which runs a scenario gets whatever their results, and which primary metrics it is about. */

import type { Plan } from '../../../domain/model/plan.ts';
import { checksIn, repeatsFault } from '../../../domain/model/plans/steps.ts';
import { isConvergenceTime } from '../../../domain/model/results/recoveries.ts';
import { RUNS } from '../../../domain/slo/decision/levels.ts';
import { borderlineModel, furtherClusters, observedDesign } from '../../../domain/slo/recoveries/confidence.ts';
import type { Slo } from '../../../domain/slo/slo-file.ts';
import { endsProcesses, isPartitionFault } from '../../../nemesis/registry.ts';
import { VARIANT_COUNT } from '../../plan/variants.ts';
import { victimsOf } from '../../plan/victims.ts';
import type { Want } from './track.ts';

const SINGLE_FAULT_PAIRS = 6;

export interface DesignRequest {
  readonly plan: Plan;
  readonly slos: readonly Slo[];
  /** The scenario's number of runs, and whether the command or the file names it. */
  readonly runs: number;
  readonly namedBy?: 'command' | 'file' | undefined;
  readonly hasBaseline: boolean;
  readonly isSimulated: boolean;
  readonly hasTimeLimit?: boolean | undefined;
  readonly skipsConfidence?: boolean | undefined;
  /** It has SLOs or primary metrics of its own. */
  readonly isMeasured?: boolean | undefined;
}

/** Returns the runs of each build with which a scenario can be compared. */
function comparedRuns({ plan, slos, runs, namedBy, isSimulated, hasTimeLimit }: DesignRequest, given: number): number {
  // Fewer runs would change what a threshold such as `in 9 of 10 runs` or `over all runs` allows.
  if (namedBy === 'command' || slos.some(({ threshold: { runs = 0 } }) => runs === 'pooled' || runs > 2 / 3))
    return runs;
  if (repeatsFault(plan)) return Math.max(hasTimeLimit ? RUNS.clusters : RUNS.toPass, given);
  if (isSimulated || namedBy === 'file' || plan.variant !== undefined) return runs;
  // Each member must have been a victim.
  return Math.min(runs, Math.max(SINGLE_FAULT_PAIRS, victimsOf(plan).length === 0 ? 0 : plan.members.length));
}

/** `given` is the scenario's own `runs`. */
export function plannedRuns(request: DesignRequest, given = 0): Want[] {
  const { plan, slos, runs, namedBy, hasBaseline, hasTimeLimit, skipsConfidence, isMeasured } = request;
  const size = Math.max(1, checksIn(plan));
  const forSlos = slos.flatMap(({ threshold: { recoveries } }) => {
    if (recoveries === undefined || namedBy === 'command' || !repeatsFault(plan)) return [];
    if (skipsConfidence) return 1 + observedDesign(recoveries, [size], false).further;
    return Math.min(RUNS.clusters, furtherClusters(borderlineModel(recoveries), size));
  });
  const pairs = hasBaseline ? comparedRuns(request, given) : runs;
  const after = Math.max(pairs, ...forSlos);
  if (!hasTimeLimit) return [{ priority: 'first', before: pairs, after }];
  const covered = Math.max(RUNS.coverage, given, plan.variant === undefined ? 0 : VARIANT_COUNT);
  const [first, least] = [{ priority: 'first', before: 0, after: 1 } as const, Math.min(RUNS.toPass, pairs)];
  if (namedBy !== 'command' && !isMeasured)
    return [first, { priority: 'first', before: 1, after: 1 }, { priority: 'coverage', before: 0, after: covered }];
  return [
    first,
    { priority: 'minimum', before: least, after: least },
    { priority: 'measurement', before: pairs, after: namedBy === 'command' ? after : Math.max(after, covered) },
  ];
}

/** Returns those of the primary metrics that belong to the plan's faults, or that it has an SLO on. */
export function metricsAbout(primary: readonly string[], { faults }: Plan, slos: readonly Slo[]): string[] {
  const belongs = (metric: string): boolean => {
    if (metric === 'detection_ms') return faults.some(endsProcesses);
    if (metric === 'partition_detection_ms') return faults.some(isPartitionFault);
    if (metric === 'bytes_per_member_second') return faults.length === 0;
    return !isConvergenceTime(metric) || faults.some((fault) => !endsProcesses(fault));
  };
  return primary.filter((metric) => belongs(metric) || slos.some(({ spec }) => spec.name === metric));
}
