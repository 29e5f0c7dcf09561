/**
 * What a metric declares about itself. The terminal, reports, SLOs, comparisons, the library and the reference all read
 * this.
 */
import type { Usage } from '../../model/history.ts';
import type { Statistic } from '../../model/results/measurements.ts';

/**
 * What a metric can be broken down by. `workload`: `register/operation_ms`. `channel`: a protocol,
 * `swim/bytes_per_member_second`. `kind`: one kind of message of a protocol, `swim.ping/bytes_per_member_second`.
 * `during`: operations that began during a fault of that type, `during:partition/delivery_ms`. `after`: what began at
 * the end of a fault of that type or of the load, `after:load/convergence_ms`. `phase`: the time without faults, with
 * or without client operations, `load/bytes_per_member_second` and `idle/bytes_per_member_second`. `step`: the time
 * after the step of that name, `after:grown/bytes_per_member_second`. A type of fault goes before a step's name.
 * `group`: the members of one group of an adapter, `group:worker/cpu_cores`.
 */
export type ScopeKind = 'workload' | 'channel' | 'kind' | 'during' | 'after' | 'phase' | 'step' | 'group';

export interface MetricSpec {
  /** The key in SLO files and JSON. Released keys never change. */
  readonly name: string;
  /** The display name, the same in every format. */
  readonly title: string;
  readonly unit: 'ms' | 'bytes' | 'bytes/s' | 'messages/s' | '1/s' | '1/h' | 'cores' | 'share' | 'count' | 'ratio';
  /** A distribution with percentiles, or a single number. */
  readonly shape: 'distribution' | 'number';
  readonly scopes: readonly ScopeKind[];
  /**
   * The operations (by `f`) that the metric is measured on, if it needs any. An SLO on it is not due if none of them is
   * planned.
   */
  readonly operations?: 'any' | readonly string[];
  /** The field of `usage` lines that it is measured from. Only real clusters have such metrics. */
  readonly resource?: keyof Usage;
  /** One sentence for lists. */
  readonly doc: string;
  /**
   * What one sample is; for a single number, what is counted and over which population. A phrase without a full stop.
   */
  readonly sample: string;
  /** For a time: when the clock starts and stops, and how a sample that never completed is counted. */
  readonly clock?: { readonly from: string; readonly until: string; readonly never: string };
  /**
   * How exact a value is: in words, and as the largest error on a real cluster, in the metric's unit or as a share of
   * the value.
   */
  readonly resolution: { readonly text: string; readonly absolute?: number; readonly relative?: number };
  /** The statistics by which releases are compared. Undefined if the metric is not compared. */
  readonly compared?: readonly ComparisonSpec[];
  /** A search has enough runs to compare it too, although a gate does not. */
  readonly isComparedInSearches?: true;
}

/**
 * Beside the statistics, a distribution can be compared by the share of its samples that never completed:
 * `delivery_ms.never_share`.
 */
export const NEVER_SHARE = 'never_share';

/**
 * The smallest change that counts in a time which is spent mostly waiting for the next round of a timer, such as a
 * recovery. Between identical builds, these times differ by tens of ms.
 */
export const LEAST_RECOVERY_MS = 50;

interface ComparisonSpec {
  /** Undefined if the metric is a single number. */
  readonly statistic?: Statistic | typeof NEVER_SHARE;
  readonly isBetterWhenHigher?: true;
  /** The minimum change that counts, in the metric's unit. Smaller ones are ignored. */
  readonly least: number;
  /** Not every history has the lines that it needs, so a baseline without any value does not hold up a gate. */
  readonly mayLackBaseline?: true;
  /** The same build gives another value while the host is faster or slower, so a change must be larger to count. */
  readonly dependsOnSpeed?: true;
  /** It is a mean over the whole load, so it rises if the same faults follow each other more quickly. */
  readonly dependsOnPace?: true;
}

type MetricDetails = Omit<MetricSpec, 'name' | 'unit' | 'shape' | 'scopes'>;

export function number(
  name: string,
  unit: MetricSpec['unit'],
  scopes: ScopeKind[],
  details: MetricDetails,
): MetricSpec {
  return { name, unit, shape: 'number', scopes, ...details };
}
export const distribution: typeof number = (...spec) => ({ ...number(...spec), shape: 'distribution' });
