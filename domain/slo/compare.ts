/** The metrics by which builds are compared, and the rows of a comparison. decision/ has the tests. */

import { median } from '../../util/statistics.ts';
import { METRICS } from '../facts/metrics/catalogue.ts';
import { NEVER_SHARE } from '../facts/metrics/declaration.ts';
import type { PropertyName } from '../model/properties/catalogue.ts';
import { difference, type Interval, medianInterval } from './rank-tests.ts';
import type { RunSample } from './run-values.ts';

export interface ComparedMetric {
  /** The metric's key, with the statistic for a distribution: `detection_ms.p50`. */
  readonly name: string;
  /** The display name, with the statistic: `failure detection p50`. */
  readonly doc: string;
  /**
   * Only for a share of successes. Its margin is relative to the share of failures: 99% to 95% is five times as many.
   */
  readonly isBetterWhenHigher?: true;
  /** The minimum absolute change that counts, in the metric's unit. Smaller changes are ignored. */
  readonly least: number;
  readonly mayLackBaseline?: true;
  readonly dependsOnSpeed?: true;
  readonly dependsOnPace?: true;
  readonly isResource?: true;
  /**
   * In a comparison: the samples that never completed are left out, because they fill this percentile on both sides.
   */
  readonly isCompletedOnly?: true;
  /** A run's value is the geometric mean of some of its recoveries, and is not stored. */
  readonly isOfRecoveries?: true;
  /** Not a measurement: a side's value is the fraction of its runs that had an anomaly. */
  readonly isFrequency?: true;
  /** The property whose failures this counts. */
  readonly property?: PropertyName | undefined;
}

/** The metrics by which releases are compared, most important first. */
export const COMPARED_METRICS: readonly ComparedMetric[] = [
  { name: 'broken', doc: 'violations', least: 0 },
  ...METRICS.flatMap(({ name, title, resource, compared = [] }) =>
    compared.map(({ statistic, ...rest }) => ({
      ...rest,
      ...(resource && { isResource: true as const }),
      name: statistic === undefined ? name : `${name}.${statistic}`,
      doc: statistic === undefined ? title : `${title} ${statistic === NEVER_SHARE ? 'losses' : statistic}`,
    })),
  ),
];

export type MetricChange = 'worse' | 'better' | 'same' | 'unclear';

/** What the runs of one side measured. */
export interface ComparedSide extends Omit<RunSample, 'values'> {
  /** The runs that have a value. */
  readonly n: number;
  /** The 95% confidence interval of their median. Undefined if they are too few. */
  readonly interval: Interval | undefined;
}

/** `of` is undefined if the failures have no denominator. */
export type Total = readonly [count: number, of?: number | undefined];

export interface PossibleHarm {
  /** The worse end of the change's confidence interval. Infinite if the runs set no limit. */
  readonly amount: number;
  /** Its size as a multiple of the margin. */
  readonly margins: number;
  /** The whole interval is beyond the margin. */
  readonly isLikely: boolean;
}

/** Returns undefined if the row's interval rules out a change for the worse of more than `margin`. */
export function possibleHarmOf(
  { figure, interval = [-Infinity, Infinity] }: Pick<ComparedRow, 'figure' | 'interval'>,
  margin: number,
): PossibleHarm | undefined {
  const [sign, best, worst] = figure.isBetterWhenHigher ? [-1, interval[1], interval[0]] : [1, ...interval];
  if (sign * worst <= margin) return undefined;
  return { amount: worst, margins: (sign * worst) / margin, isLikely: sign * best > margin };
}

export interface ComparedRow {
  readonly figure: ComparedMetric;
  /** Medians of the runs. Infinite if the event never completed in half of them. */
  readonly before: number;
  readonly after: number;
  readonly sides: readonly [before: ComparedSide, after: ComparedSide];
  /**
   * For a count of failures: each side's sum over its runs. `before` and `after` are then the failures per item, or per
   * run.
   */
  readonly totals?: readonly [before: Total, after: Total] | undefined;
  /** The 95% confidence interval of the change, in the metric's unit. Undefined if the runs are too few. */
  readonly interval: Interval | undefined;
  /** Two-sided, before the correction for many metrics. */
  readonly p: number;
  readonly change: MetricChange;
  /**
   * If `change` is `same`: the difference exceeds the relative threshold, but not the metric's minimum absolute change
   * (`least`).
   */
  readonly isBelowLeast?: true | undefined;
  /** If `change` is `unclear`, and a regression is not ruled out. */
  readonly possibleHarm?: PossibleHarm | undefined;
  /** If `change` is `unclear`: an estimate of the runs needed on each side, if there is one. */
  readonly runsNeeded?: number | undefined;
  /** If `change` is `unclear`: the estimate is so much worse that the comparison must not pass. */
  readonly isFarWorse?: true | undefined;
  /** If `change` is `unclear`: a regression is plausible enough for a gate to take more runs. */
  readonly isSuspected?: true | undefined;
  /** If `change` is `unclear`: it is significant, but one side's longer wait for a CPU, or slower CPU, can explain it. */
  readonly isWithinWait?: true | undefined;
}

/** A metric that one side has, and that could not be compared. */
export interface SkippedMetric {
  readonly figure: ComparedMetric;
  readonly reason: string;
  /** The event was due, so a regression may be hidden, and the comparison must not pass. */
  readonly isDue: boolean;
}

/** The significance level of one comparison of searches or benchmarks, for regressions and improvements together. */
export const ALPHA = 0.05;
/** The default margin: smaller relative changes between two sets of runs are ignored. */
export const DEFAULT_CHANGE = 0.1;

/**
 * The same work takes up to this many times as much CPU time at one time as at another, or on another host, and a
 * runtime warms up for as much longer.
 */
export const HOST_SPEED_FACTOR = 2.5;

/** The runs of a pair meet a host of about the same speed, but one of them always starts first. */
const SPEED_MARGINS = 2.5;

/** Returns a metric's relative margin, given that of the comparison. */
export const marginOf = ({ dependsOnSpeed }: ComparedMetric, margin: number): number =>
  dependsOnSpeed ? SPEED_MARGINS * margin : margin;

/** An estimate is far beyond the margin from this multiple of it. */
export const FAR_MARGINS = 5;

export interface RunComparison {
  readonly rows: ComparedRow[];
  readonly skipped: SkippedMetric[];
  /** There are enough runs to detect a regression. */
  readonly isConclusive: boolean;
}

/**
 * Returns why two samples cannot be compared, if so. A few runs without a value are left out, but not most of those
 * that were due.
 */
export function gapIn(before: RunSample, after: RunSample): Omit<SkippedMetric, 'figure'> | undefined {
  const isUnmeasured = ({ values, unmeasured }: RunSample): boolean => unmeasured > values.length;
  for (const [name, side] of Object.entries({ before, after })) {
    if (isUnmeasured(side)) {
      const runs = side.values.length + side.unmeasured + side.notDue;
      return { reason: `not measured in ${side.unmeasured} of ${runs} runs ${name} the change`, isDue: true };
    }
  }
  const [name, side] = before.values.length === 0 ? ['before', before] : ['after', after];
  if (side.values.length > 0) return undefined;
  return { reason: `not due ${name} the change (${side.notDueReason ?? 'no runs'})`, isDue: false };
}

/** `worsening` is the confidence interval of the change for the worse. */
export function estimateOf(
  figure: ComparedMetric,
  a: RunSample,
  b: RunSample,
  p: number,
  worsening: Interval | undefined,
): Omit<ComparedRow, 'change'> {
  const sideOf = ({ values, ...rest }: RunSample): ComparedSide => ({
    ...rest,
    n: values.length,
    interval: medianInterval(values),
  });
  const [before, after] = [median(a.values), median(b.values)];
  const shift = worsening && figure.isBetterWhenHigher ? ([0 - worsening[1], 0 - worsening[0]] as const) : worsening;
  const change = difference(before, after);
  // The difference of the medians is what readers see, and it can lie outside the interval of the shift. Widening keeps
  // the coverage.
  const interval = shift && ([Math.min(shift[0], change), Math.max(shift[1], change)] as const);
  return { figure, before, after, sides: [sideOf(a), sideOf(b)], interval, p };
}

/** Returns the minimum runs per side. With fewer, even samples that do not overlap are not significant. */
export function minRuns(testCount: number): number {
  let runs = 1;
  for (let probability = 0.5; probability > ALPHA / 2 / Math.max(1, testCount); runs++)
    probability *= (runs + 1) / (4 * runs + 2);
  return runs;
}
