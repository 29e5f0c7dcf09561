/** What the parts of the member lifecycle share. */

import type { Cluster } from '../../../domain/model/cluster.ts';
import type { HistorySink } from '../../../domain/model/history.ts';
import type { PlanWithoutOps } from '../../../domain/model/plan.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { FreedAddresses } from '../freed-addresses.ts';
import type { ProcessTracker } from '../process-tracker.ts';
import type { Roster } from './member.ts';

/** The part of Cluster that controls processes. */
export type ProcessControl = Pick<
  Cluster,
  | 'now'
  | 'at'
  | 'start'
  | 'kill'
  | 'failHost'
  | 'replace'
  | 'terminate'
  | 'stop'
  | 'leave'
  | 'pause'
  | 'resume'
  | 'addressOf'
  | 'enforcesGrace'
>;

export interface LifecycleContext {
  readonly plan: PlanWithoutOps;
  readonly record: HistorySink;
  /** Active faults, by ID. */
  readonly active: ReadonlyMap<string, PlannedFault>;
  readonly members: Roster;
  readonly addresses: FreedAddresses;
  readonly processes: ProcessTracker | undefined;
  /** Undefined until the run begins. */
  cluster: ProcessControl | undefined;
}
