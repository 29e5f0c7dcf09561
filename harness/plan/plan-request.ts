/** What a plan is built from. */

import type { GroupSizes } from '../../domain/model/plans/groups.ts';
import type { Scenario } from '../../domain/model/plans/scenario.ts';
import type { NemesisContext } from '../../nemesis/contract/nemesis.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { Stratum } from './fault-shift.ts';
import type { Region, RegionLatencies } from './regions.ts';
import type { RequestedFault } from './requested-fault.ts';
import type { RequestedStep } from './steps/requested-steps.ts';
import type { RequestedUplink } from './uplinks.ts';
import type { SecondFault, Varied } from './variants.ts';

export type Profile = 'quick' | 'default';

/** `--set protocol.key=value`, with the value still as text. */
export interface SettingOverride {
  /** Attached members have this value. The user did not ask for it, so it need not have an effect. */
  readonly isReported?: true | undefined;
  readonly protocol: string;
  readonly key: string;
  readonly text: string;
  /** A search chose it, and not the user, so it is accepted even if it has no effect. */
  readonly isSampled?: true;
}

export type { RequestedFault };

export interface PlanRequest {
  readonly seed: string;
  readonly nodes: number;
  /** The sizes that the user has fixed, for a system that has groups. */
  readonly groups?: GroupSizes | undefined;
  readonly timeMs: number;
  readonly protocols: readonly string[];
  readonly profile: Profile;
  readonly overrides: readonly SettingOverride[];
  /** Defaults to all that the protocols support. */
  readonly workloads?: readonly string[] | undefined;
  /** Per workload, summed over all members. Defaults to each workload's own rate. */
  readonly ratePerSecond?: number | undefined;
  /** The size of broadcast and written values. By default they have a few bytes. */
  readonly messageBytes?: number | undefined;
  readonly faults: readonly RequestedFault[];
  /** In place of `faults` and `timeMs`. */
  readonly steps?: readonly RequestedStep[] | undefined;
  /** Faults that are already planned, in place of `faults`. */
  readonly plannedFaults?: readonly PlannedFault[] | undefined;
  /** For one of several runs, whose faults are shifted. */
  readonly stratum?: Stratum | undefined;
  /** What differs between the runs' variants. */
  readonly vary?: readonly Varied[] | undefined;
  /** The runs take turns among these. */
  readonly secondFault?: readonly SecondFault[] | undefined;
  readonly faultEveryMs?: number | undefined;
  readonly faultForMs?: number | undefined;
  /** Random targets are members that no other fault has taken down, as far as there are any. */
  readonly targetsRunningMembers?: true | undefined;
  readonly withoutState?: boolean;
  /** The time from SIGTERM to SIGKILL. */
  readonly graceMs?: number | undefined;
  readonly rollout?: NemesisContext['rollout'];
  /** A rollout changes the members' version. */
  readonly isUpgrade?: boolean | undefined;
  /**
   * Starts with a formed cluster, in which members know each other. By default, only if there are too many members to
   * join.
   */
  readonly hasFormed?: true | undefined;
  /** The number of keys with which the shared state is filled before the faults. */
  readonly preloadKeys?: number | undefined;
  /** Members lose their state when they are replaced. */
  readonly isVolatile?: boolean | undefined;
  /** The number in the first member's name. Defaults to 1. */
  readonly firstNumber?: number | undefined;
  /** One name for each of the `nodes` members. Defaults to n1, n2, ... */
  readonly names?: readonly string[] | undefined;
  /** Defines members, settings, overlay, links and operations. Defaults to identical members n1, n2, ... */
  readonly scenario?: Scenario | undefined;
  /** The regions that members are in. Defaults to a single location. */
  readonly regions?: readonly Region[] | undefined;
  /** Members are n1, n2, ... in every region, since adapters and programs rely on these names. */
  readonly keepsNames?: true | undefined;
  /** Round-trip times between regions, by default published cloud latencies. Without regions, that of all pairs. */
  readonly between?: RegionLatencies | undefined;
  readonly uplinks?: readonly RequestedUplink[] | undefined;
  readonly congestionControl?: string | undefined;
}
