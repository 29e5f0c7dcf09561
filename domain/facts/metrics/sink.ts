/** What measuring code reports its results to. */

import type { Bounds } from '../../model/results/measurements.ts';
import type { Stalls } from '../timeline/stalls.ts';
import type { RecoveryTimes } from './recovery-times.ts';

/** Another start for latencies than the actual sending. */
export interface Sending {
  /** How much earlier it is, in ns. */
  delayOf(op: number): number;
  scopes(op: number, channel: number): readonly string[];
}

/**
 * A list of scopes is used as a key by identity, so callers that record many samples reuse the same array. A sample
 * counts for the overall metric and for each scope.
 */
export interface MetricSink {
  /** Set if it takes the times as they could have been without these stalls (`Stalls.shorten`). */
  readonly stalls?: Stalls | undefined;
  readonly sending?: Sending | undefined;
  readonly recoveries?: RecoveryTimes;
  /** Adds a sample to a distribution. */
  record(metric: string, scopes: readonly string[], value: number): void;
  /**
   * Adds `count` samples of which only bounds are known. For an event that never completed (right-censored), `low` is
   * how long it was watched and `high` is Infinity.
   */
  recordBetween(metric: string, scopes: readonly string[], low: number, high: number, count?: number): void;
  /** Sets a metric that is one number. `key` includes the scope. With `bounds`, `value` is an estimate between them. */
  set(key: string, value: number, bounds?: Bounds): void;
  /**
   * States why a metric has no value: the event that it measures did not occur. Without a scope in `key`, this covers
   * all scopes. It is ignored where there is a value. A metric with neither a value nor such a reason makes an SLO
   * unknown.
   */
  notDue(key: string, reason: string): void;
}

/** Returns the time from `from` to `until` as it counts for this sink or source, in ns. */
export function elapsed({ stalls }: Pick<MetricSink, 'stalls'>, from: number, until: number): number {
  return stalls === undefined ? until - from : stalls.shorten(from, until);
}
