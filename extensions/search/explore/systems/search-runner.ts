/**
 * Executes the runs of a search on a real system, as `hearsay nemesis` would, each in its own directory. A generated
 * plan reuses a cluster that an earlier run left healthy, if there is one.
 */

import type { Plan } from '../../../../domain/model/plan.ts';
import type { ScopedExpectation } from '../../../../domain/model/results/expectation.ts';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { withExpectedFailures } from '../../../../domain/slo/expected-failures.ts';
import type { ClusterName } from '../../../../harness/app/cluster-registry.ts';
import { removeResults } from '../../../../harness/app/execution/remove-results.ts';
import { runIntoDirectory } from '../../../../harness/app/execution/run-once.ts';
import type { SystemSubject } from '../../../../harness/app/subjects/subject.ts';
import { ReusableCluster } from '../../../../harness/clusters/netns/reusable-cluster.ts';
import { kindOf, type PlannedFault } from '../../../../nemesis/registry.ts';
import { isStartFailure } from '../../../../util/errors.ts';
import { outcomeOf, type SystemRun, violatedIn } from '../../systems/outcome.ts';
import type { SystemSearchEnv } from '../../systems/search-environment.ts';
import type { SearchDirectory } from './search-files.ts';

export interface SearchRunnerOptions {
  readonly directory: Pick<SearchDirectory, 'newRun'>;
  readonly chosen: SystemSubject;
  readonly cluster: ClusterName;
  readonly dockerHosts?: readonly string[] | undefined;
  readonly signal: AbortSignal;
  readonly expect?: readonly ScopedExpectation[] | undefined;
}

type SearchRunResult = Awaited<ReturnType<SystemSearchEnv['run']>>;

/**
 * Returns whether any fault set a wall clock ahead. Systems remember the latest timestamp they have seen, so later
 * writes could lose to future-dated ones, as they do in Cassandra.
 */
export function hadClockAhead({ faults }: Pick<Plan, 'faults'>): boolean {
  const aheadMs = (fault: PlannedFault, elapsedMs: number): number =>
    kindOf(fault).clock?.wallErrorMs?.(fault, elapsedMs * 1e6) ?? 0;
  return faults.some((fault) => [0, fault.untilMs - fault.atMs].some((elapsedMs) => aheadMs(fault, elapsedMs) > 0));
}

export class SystemSearchRunner implements Pick<SystemSearchEnv, 'run' | 'drop'> {
  readonly #options: SearchRunnerOptions;
  /** Running clusters that are waiting for the next plan. */
  #idleClusters: ReusableCluster[] = [];
  #hasStarted = false;

  constructor(options: SearchRunnerOptions) {
    this.#options = options;
  }

  async run(plan: Plan, clusterMode: 'reuse' | 'fresh'): Promise<SearchRunResult> {
    const run = await this.#run(plan, clusterMode);
    // Applied only now, because a cluster with an expected failure must not be reused either.
    return typeof run === 'object' ? withExpectedFailures(run, plan, this.#options.expect) : run;
  }

  async #run(plan: Plan, clusterMode: 'reuse' | 'fresh'): Promise<SearchRunResult> {
    if (clusterMode === 'fresh' || this.#options.cluster !== 'netns') {
      // Stop the idle clusters, which would compete with this run for CPU.
      await this.end();
      return this.#runOn(plan, undefined);
    }
    const reusable = this.#takeIdleCluster(plan) ?? new ReusableCluster(plan);
    const { isFormed } = reusable;
    let run: SearchRunResult;
    let isHealthy = false;
    try {
      run = await this.#runOn(plan, reusable);
      isHealthy = run !== undefined && outcomeOf(run) === 'held' && reusable.canRun(plan) && !hadClockAhead(plan);
    } finally {
      if (isHealthy) this.#idleClusters.push(reusable);
      else await reusable.end();
    }
    // A reused cluster may have fallen apart since its last run, so retry on another.
    return run === 'not started' && isFormed ? this.#run(plan, clusterMode) : run;
  }

  drop({ runDir }: Pick<SystemRun, 'runDir'>): void {
    if (runDir !== null) removeResults(runDir);
  }

  /** Stops the idle clusters. */
  async end(): Promise<void> {
    await Promise.all(this.#idleClusters.splice(0).map((reusable) => reusable.end()));
  }

  #takeIdleCluster(plan: Plan): ReusableCluster | undefined {
    const found = this.#idleClusters.find((reusable) => reusable.canRun(plan));
    this.#idleClusters = this.#idleClusters.filter((reusable) => reusable !== found);
    return found;
  }

  async #runOn(plan: Plan, reusable: ReusableCluster | undefined): Promise<SearchRunResult> {
    const { directory, chosen: system, cluster, dockerHosts, signal } = this.#options;
    const runDir = directory.newRun();
    const onProgress = (): void => {
      // A run's first progress report comes as soon as its members have started.
      this.#hasStarted = true;
    };
    try {
      const needsReport = (verdict: Pick<SystemRun, 'properties'>): boolean => violatedIn(verdict).length > 0;
      const request = { plan, cluster, dockerHosts, subject: system, reusable, needsReport, signal, onProgress };
      let violating: RunVerdict | undefined;
      const onInterrupted = (verdict: RunVerdict): void => {
        if (needsReport(verdict)) violating = verdict;
      };
      const verdict = (await runIntoDirectory({ ...request, onInterrupted }, runDir)) ?? violating;
      if (verdict !== undefined) return { ...verdict, runDir };
    } catch (error) {
      this.drop({ runDir });
      if (!this.#hasStarted || !isStartFailure(error)) throw error;
      return 'not started';
    }
    this.drop({ runDir });
    return undefined;
  }
}
