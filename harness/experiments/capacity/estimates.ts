/** The value of each metric at any cluster size: from the runs of that size, or extrapolated where the fit passed its test. */
import { entryOf } from '../../../impl/primitives/entries.ts';
import { channelOf } from '../../facts/traffic.ts';
import { STATISTICS, splitStatistic } from '../../model/measurements.ts';
import { formatChange, formatNumber } from '../../util/format.ts';
import { MIN_SIZES } from './extrapolation.ts';
import { eventPeaks, type Growth, growthOf, kindOfMetric, type SyncScales } from './growth.ts';
import { MAX_SIZE } from './request.ts';
import {
  type Basis,
  type Capacity,
  isCensored,
  PEAK_EVENTS,
  type PeakEvent,
  PHASE_SCOPES,
  rowsOf,
  scopedName,
} from './rows.ts';

export const MEAN = {
  sent: 'wire_bytes_per_member_second',
  received: 'received_wire_bytes_per_member_second',
} as const;
export const PEAK = { sent: 'peak_wire_bytes_per_second', received: 'peak_received_wire_bytes_per_second' } as const;
export const DETECTION = 'detection_ms.max';
export const HEADLINE_LATENCIES = [DETECTION, 'write_all_ms.p50', 'broadcast_all_ms.p50'];
export const HEADLINE_METRICS = [MEAN.sent, PEAK.sent, ...HEADLINE_LATENCIES];

/** Returns the key of the same metric without headers. */
export const payloadOf = (wireMetric: string): string => wireMetric.replace('wire_', '');

/** A real system is not extrapolated beyond this multiple of its largest measured size. */
const MAX_REACH = 25;

interface EstimateKey {
  readonly members: number;
  readonly figure: string;
  readonly scope: string;
}

export interface CapacityEstimate extends EstimateKey {
  readonly basis: Basis;
  readonly value: number;
  /** The value is only a lower bound, because the event never completed. */
  readonly isCensored?: true;
  /** The range of the runs or, if extrapolated, the prediction interval. Its end is Infinity if some event never completed. */
  readonly between: readonly [min: number, max: number];
  /** How it was extrapolated. */
  readonly law?: Growth['law'];
}

export interface DeclinedEstimate extends EstimateKey {
  /** Why the metric is not extrapolated. */
  readonly declined: string;
}

export class Estimates {
  readonly capacity: Capacity;
  /** The largest size that was run. */
  readonly largestRun: number;
  /** The largest size to which anything is extrapolated. */
  readonly reach: number;
  readonly #scales: SyncScales;
  readonly #series = new Map<string, { rows: Capacity['rows']; growth?: { fitted: Growth | undefined } }>();

  constructor(capacity: Capacity, scales: SyncScales) {
    this.capacity = capacity;
    this.#scales = scales;
    this.largestRun = capacity.sizes.at(-1)?.members ?? 0;
    this.reach = capacity.rows[0]?.basis === 'measured' ? Math.min(MAX_SIZE, MAX_REACH * this.largestRun) : MAX_SIZE;
  }

  /** Returns the factor by which full-state syncs are less frequent at this size. */
  readonly syncScaleAt = (members: number): number =>
    Math.max(1, ...[...this.capacity.sent.keys()].map((kind) => this.#scales(channelOf(kind))?.(members) ?? 1));

  #seriesOf(figure: string, scope: string) {
    return entryOf(this.#series, scopedName(scope, figure), () => ({ rows: rowsOf(this.capacity, figure, scope) }));
  }

  /** Undefined if there is no fit, whether or not it passed its test. */
  growth(figure: string, scope = ''): Growth | undefined {
    const series = this.#seriesOf(figure, scope);
    if (series.rows.some((row) => isCensored(row, 'max'))) return undefined;
    series.growth ??= { fitted: growthOf(this.capacity, figure, scope, this.#scales) };
    return series.growth.fitted;
  }

  isRun(members: number): boolean {
    return this.capacity.sizes.some((size) => size.members === members);
  }

  /** Undefined if no run measured the metric, or it is of a kind that is never extrapolated. */
  at(members: number, figure: string, scope = ''): CapacityEstimate | DeclinedEstimate | undefined {
    const key = { members, figure, scope };
    const { rows } = this.#seriesOf(figure, scope);
    if (this.isRun(members)) {
      const row = rows.find((each) => each.members === members);
      if (row === undefined) return undefined;
      const between = [row.min, isCensored(row, 'max') ? Number.POSITIVE_INFINITY : row.max] as const;
      return {
        ...key,
        basis: row.basis,
        value: row.median,
        between,
        ...(isCensored(row, 'median') && { isCensored: true }),
      };
    }
    if (rows.length === 0 || kindOfMetric(figure) === undefined || scope === PHASE_SCOPES.bootstrap) return undefined;
    const decline = (declined: string): DeclinedEstimate => ({ ...key, declined });
    if (rows.some((row) => isCensored(row, 'max'))) return decline('in some runs it never reached all members');
    const growth = this.growth(figure, scope);
    if (growth === undefined) return decline(`it was measured at fewer than ${MIN_SIZES} sizes`);
    const { isWithinTolerance, error, members: tested } = growth.holdOut;
    if (!isWithinTolerance) {
      const by = Number.isFinite(error) ? ` by ${formatChange(error)}` : '';
      return decline(`a fit to the smaller sizes misses ${tested} members${by}`);
    }
    if (members > this.reach)
      return decline(`${formatNumber(this.reach)} members is the limit, ${MAX_REACH} times the largest size measured`);
    const { value, low, high } = growth.at(members);
    if (figure.startsWith('busiest_')) {
      // The mean is fitted by kind of message, so it shows growth that is still hidden in the busiest member's total.
      const mean = this.at(members, figure.replace(/^busiest_(.*)_per_second$/, '$1_per_member_second'), scope);
      if (mean === undefined || 'declined' in mean) return decline('the mean is not extrapolated');
      const between = [Math.max(low, mean.between[0]), Math.max(high, mean.between[1])] as const;
      return { ...key, basis: 'extrapolated', value: Math.max(value, mean.value), between, law: growth.law };
    }
    // Each percentile has its own fit, but none may overtake a higher one.
    const cap = this.#nextPercentile(members, figure, scope) ?? { value, between: [low, high] as const };
    const between = [Math.min(low, cap.between[0]), Math.min(high, cap.between[1])] as const;
    return { ...key, basis: 'extrapolated', value: Math.min(value, cap.value), between, law: growth.law };
  }

  #nextPercentile(members: number, figure: string, scope: string): CapacityEstimate | undefined {
    const { key, statistic } = splitStatistic(figure);
    const higher = statistic === undefined ? [] : STATISTICS.slice(STATISTICS.indexOf(statistic) + 1);
    const next = higher.find((name) => this.#seriesOf(`${key}.${name}`, scope).rows.length > 0);
    return statistic?.startsWith('p') && next ? this.valueAt(members, `${key}.${next}`, scope) : undefined;
  }

  /** Like `at`, without the reason for a missing value. */
  valueAt(members: number, figure: string, scope = ''): CapacityEstimate | undefined {
    const estimate = this.at(members, figure, scope);
    return estimate === undefined || 'declined' in estimate ? undefined : estimate;
  }

  /** Returns the event with the highest median peak. */
  peakEvent(members: number, figure: string): PeakEvent | undefined {
    if (this.valueAt(members, figure) === undefined) return undefined;
    const peaks = this.isRun(members)
      ? PEAK_EVENTS.map((event) => ({ event, peak: this.valueAt(members, figure, PHASE_SCOPES[event])?.value ?? 0 }))
      : eventPeaks(this.capacity, figure, this.largestRun, () => 1).map(({ event, at }) => ({
          event,
          peak: at(members),
        }));
    return peaks.toSorted((a, b) => b.peak - a.peak)[0]?.event;
  }

  /** Returns every metric in every scope at these sizes. */
  all(sizes: readonly number[]): (CapacityEstimate | DeclinedEstimate)[] {
    const series = new Map(this.capacity.rows.map((row) => [scopedName(row.scope, row.figure), row]));
    return sizes.flatMap((members) =>
      [...series.values()].flatMap(({ figure, scope }) => this.at(members, figure, scope) ?? []),
    );
  }
}
