/** What defines one run of `capacity`, and the plan that results for a real system. */

import type { Plan } from '../../domain/model/plan.ts';
import type { ScopedExpectation } from '../../domain/model/results/expectation.ts';
import type { PlanOptions } from '../app/options/plan-from-options.ts';
import type { SystemConfig } from '../app/options/system-config.ts';
import type { SystemSubject } from '../app/subjects/subject.ts';
import type { Point } from './load.ts';
import type { PhaseWindows } from './phase-traffic.ts';

export interface SystemSetup {
  readonly subject: SystemSubject;
  readonly config: SystemConfig | undefined;
  /** The expected failures of hearsay.yaml. */
  readonly expect?: readonly ScopedExpectation[] | undefined;
  /**
   * `time` is the duration of the steady state, and `members` the smallest size in question. Without `workload`,
   * clients only read views.
   */
  readonly options: Pick<
    PlanOptions,
    | 'profile'
    | 'set'
    | 'workload'
    | 'time'
    | 'faults'
    | 'members'
    | 'groups'
    | 'regions'
    | 'rtt'
    | 'uplink'
    | 'congestionControl'
  >;
  /** An SLO needs the propagation of writes, even if the system's writes are not read back by default. */
  readonly timesWrites?: boolean | undefined;
}

export interface RunSpec extends Point {
  /**
   * - `steady`: a warm-up and the steady state.
   * - `crash`: the same, followed by a crash and the restart.
   * - `confirmation`: like `steady`, with a steady state of twice the length.
   * - `catch-up`: a member restarts without its state, and there is no load.
   */
  readonly kind: 'crash' | 'steady' | 'confirmation' | 'catch-up';
  /** The run ends with a phase without load. */
  readonly endsIdle?: boolean | undefined;
  /** The members send strictly in turns, which measures the use of uplinks exactly, but understates latency. */
  readonly isInTurns?: boolean | undefined;
  /** The warm-up lasts until every timer has fired. */
  readonly awaitsTimers?: boolean | undefined;
  /** Takes the place of a run of the same plan, during which the host was overloaded. */
  readonly isRepeat?: boolean | undefined;
}

export interface SystemPhases {
  readonly warmUpMs: number;
  readonly steadyMs: number;
  /** From the crash to the restart. */
  readonly downMs: number;
  /** From the restart to the end of the load. */
  readonly restartMs: number;
}

export interface PhasedPlan {
  readonly plan: Plan;
  readonly phases: SystemPhases;
  /** When traffic and resources are measured. */
  readonly windows: PhaseWindows;
  /** When latencies are measured. */
  readonly latencyWindows: PhaseWindows;
}
