/**
 * What a search of a real system depends on: plans, clusters and a clock. Tests supply a fake that fails at known
 * rates.
 */
import type { Plan } from '../../../domain/model/plan.ts';
import type { SystemRun } from './outcome.ts';
import type { SearchRecord } from './search-record.ts';

export interface SystemSearchEnv {
  generate(number: number): Plan;
  /** Adapts a generated plan to the system's default settings. Undefined if it already has them. */
  atDefaults(plan: Plan): Plan | undefined;
  /**
   * Runs a plan on a new cluster (`fresh`), or possibly on one that recovered from an earlier plan (`reuse`). Undefined
   * if interrupted, after which `isOver` is true.
   */
  run(plan: Plan, clusterMode: 'reuse' | 'fresh'): Promise<SystemRun | 'not started' | undefined>;
  /** Discards the run's files. */
  drop(run: Pick<SystemRun, 'runDir'>): void;
  /** Whether there is no time left to run `plan`, or a typical generated plan if none is given. */
  isOver(plan?: Plan): boolean;
  /** Maximum number of concurrent clusters. */
  readonly maxClusters: number;
  /**
   * Called after each run. `step` describes the current triage step; it is undefined while random plans are running.
   */
  onChange(record: SearchRecord, step?: string): void;
}
