/**
 * A named preset cluster: members, protocols, overlay, latencies and client load. The caller chooses faults, seed,
 * duration and backend. A scenario only fills in a plan request, so its plans are ordinary plans. `nodes` is the
 * default (`usual`), minimum and maximum cluster size.
 */
import type { Data, Random } from '../../../impl/protocol.ts';
import type { BaseLink, PlannedOverlay } from '../plan.ts';
import type { WorkloadContext, WorkloadOperation } from '../workload.ts';

export interface Scenario {
  /** As in `--scenario NAME`. */
  readonly name: string;
  readonly summary: string;
  readonly nodes: { readonly usual: number; readonly least: number; readonly most: number };
  /** Duration of the load, ms. */
  readonly timeMs: number;
  /** In plan order. */
  readonly protocols: readonly string[];
  /** Overrides of the settings profile's defaults, by protocol. */
  readonly settings: { readonly [protocol: string]: { readonly [key: string]: Data } };
  /** Defaults to all workloads that the protocols support. */
  readonly workloads?: readonly string[];
  /** Operations per second across all members, by workload, overriding the workload's default rate. */
  readonly rates?: { readonly [workload: string]: number };
  /** Returns the names of `count` members, in plan order. */
  members(count: number): readonly string[];
  /** Returns each member's neighbours. The graph must be connected for every seed. Defaults to a full mesh. */
  overlay?(members: readonly string[], random: Random): PlannedOverlay;
  /** Returns the base latencies between members, for the whole run. */
  links?(members: readonly string[]): readonly BaseLink[];
  /** Returns operations that replace those of the workload, or undefined to keep them. */
  plan?(workload: string, context: WorkloadContext): WorkloadOperation[] | undefined;
}
