import type { LineKind } from '../../../domain/facts/checker.ts';
import type { Intervals } from '../../../domain/facts/timeline/intervals.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { RecoveryGroup } from '../common/recovery-intervals.ts';

/** Views or data were wrong throughout this part of an interval between severe faults, in ns. */
export interface Lag {
  readonly from: number;
  readonly until: number;
  readonly isData: boolean;
  /** What was wrong, and the history lines that show it. */
  describe(): readonly [what: string, lines: readonly Data[]];
}

/** Collects one kind of evidence of lags. */
export interface LagFinder {
  readonly lineKinds: readonly LineKind[];
  line(line: HistoryLine): void;
  /** Returns the lags that outlast the group's bound, and possibly shorter ones. */
  within(group: RecoveryGroup): Lag[];
}

/** Returns the parts of the intervals that lie in [from, until]. */
export function partsWithin(intervals: Intervals, from: number, until: number): Intervals {
  const first = countBefore(intervals.length, (index) => (intervals[index]?.[1] ?? 0) <= from);
  const end = countBefore(intervals.length, (index) => (intervals[index]?.[0] ?? 0) < until);
  return intervals.slice(first, end).map(([start, stop]) => [Math.max(start, from), Math.min(stop, until)]);
}
