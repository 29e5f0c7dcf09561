/** One of the variants that an experiment runs. */
import { availableParallelism } from 'node:os';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import type { Slo } from '../../../domain/slo/slo-file.ts';
import { meetsThreshold } from '../../../domain/slo/threshold.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { maxConcurrentClusters } from '../../app/subjects/subject.ts';

export interface Arm {
  readonly target: RunTarget;
  /** The digest of what is tested. Without it, no stored run is reused. */
  readonly build?: string | undefined;
  /** It repeats another arm's runs for comparison, so none that passes gets charts. */
  readonly isControl?: boolean;
  /** Runs are counted from 1. */
  planOf(run: number): Plan | Promise<Plan>;
  /** Returns where a run is stored. Without a directory, it is not. */
  directoryOf?(run: number): string | undefined;
  /** Names a run in its history and its JUnit file. */
  labelOf?(run: number): string | undefined;
  /** Returns a listener for one attempt at a run. */
  progressOf?(run: number): RunTarget['onProgress'];
}

export interface CheckedRun {
  readonly plan: Plan;
  readonly verdict: RunVerdict;
  readonly context: CheckContext;
}

/** Real members are mostly idle. Admission control usually stops below this. */
const MAX_CLUSTERS_PER_CPU = 10;

/**
 * Concurrent clusters delay each other, long before the host counts as overloaded. That must not decide an SLO below
 * this.
 */
export const TIGHT_MS = 250;

const isTight = ({ spec, statistic, threshold }: Slo): boolean =>
  spec.unit === 'ms' && statistic !== 'count' && !meetsThreshold(threshold, TIGHT_MS);

/** Returns the most runs that may be under way at once. `parallel` is the user's limit. */
export function concurrencyOf({ cluster, subject, basePort, slo }: RunTarget, parallel: number | undefined): number {
  // Such runs would share ports, attached members, a message trace, the caller's adapter object, or the thread.
  const shared = basePort ?? subject.attached ?? subject.messages ?? subject.repeat;
  if (shared !== undefined || cluster === 'sim') return 1;
  // This host says nothing about what a Kubernetes cluster carries.
  if (cluster === 'kubernetes') return parallel ?? 1;
  if (slo?.slos.some(isTight)) return parallel ?? 1;
  return parallel ?? maxConcurrentClusters(subject, MAX_CLUSTERS_PER_CPU * availableParallelism());
}
