/** The state that all parts of a real cluster share during one run, and the ways in which the run ends. */

import type { ClusterEvents, ClusterOptions } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Dependencies } from '../../../domain/model/plans/non-members.ts';
import { Effects } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { GuardianClient } from '../../host/guardian-client.ts';
import type { LogCopier } from '../../host/log-copier.ts';
import { SeenBatches } from './batch-dedup.ts';
import type { Deployment } from './deployment.ts';
import { RunClock } from './run-clock.ts';

export interface RealSetup {
  readonly plan: Plan;
  readonly dependencies?: Dependencies | undefined;
  readonly events: ClusterEvents;
  readonly deployment: Deployment;
  readonly guard: GuardianClient;
  /** Cluster id (uint32) that separates this run's datagrams from those of other runs. */
  readonly cluster: number;
  /** Secret from which the members' pairwise keys are derived. */
  readonly secret: string;
  readonly onCounters?: ClusterOptions['onCounters'];
  readonly signal?: AbortSignal | undefined;
  /** Throws if a disk that members write to is full, which aborts the run. */
  checkDisks?(): void;
  readonly logs?: Pick<LogCopier, 'begin'> | undefined;
  /** Called once the run has seen the members exit. It ends what records them beside the history. */
  endRecording?(): Promise<void>;
  /** Set if members can outlast the history. `handOver` gets the teardown instead of running it. */
  readonly keeper?: { keep(): void; handOver(tearDown: () => Promise<void>): void } | undefined;
  /** Final cleanup step of `RealCluster.close`. */
  dispose(): void;
}

export class RunState {
  readonly setup: RealSetup;
  readonly clock = new RunClock((callback) => this.guarded(callback));
  readonly effects = new Effects();
  readonly seenBatches = new SeenBatches();
  /** The faults of the last `setFaults`, including those that are not injected yet. */
  activeFaults: readonly PlannedFault[] = [];
  /** Once this is set, members' reports and exits are no longer passed on as events. */
  isShuttingDown = false;
  readonly #outcome = Promise.withResolvers<Error | undefined>();
  /** Ends the run, which rejects with the error if there is one. Only the first call counts. */
  readonly end = this.#outcome.resolve;
  readonly ended = this.#outcome.promise;

  constructor(setup: RealSetup) {
    this.setup = setup;
  }

  /** Reports the error as an event, and ends the run without rejecting. */
  fail(error: Error): void {
    this.setup.events.failed(error);
    this.end(undefined);
  }

  /** Runs a callback. If it throws, the run ends and rejects with that error. */
  guarded(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.end(error instanceof Error ? error : new Error(String(error)));
    }
  }
}
