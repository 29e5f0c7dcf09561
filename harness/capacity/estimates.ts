/**
 * The value of each metric under one load, at any cluster size: from the runs of that size, or extrapolated where the
 * fit passed its test.
 */

import { channelOf } from '../../domain/facts/traffic.ts';
import { STATISTICS, splitStatistic } from '../../domain/model/results/measurements.ts';
import { formatChange, formatNumber } from '../../util/format.ts';
import type { Prediction } from './fit.ts';
import { type Growth, MIN_SIZES, Model, type SyncScales } from './growth.ts';
import { isSameLoad, isSamePoint, type Load, loadOf, pointText } from './load.ts';
import { allTrafficOf, kindOfMetric, TOLERANCES } from './metric-kinds.ts';
import { MAX_SIZE } from './request.ts';
import {
  type Basis,
  type Capacity,
  COPIES,
  isCensored,
  type MetricAtSize,
  PEAK_EVENTS,
  type PeakEvent,
  PHASE_SCOPES,
  phaseOf,
  rowsOf,
  scopedName,
} from './rows.ts';
import { canFit, type Decline, type SystemRows, saturatedAt, whySpoilt, whyUnusable } from './system-rows.ts';
import { MODELS } from './validation-data.ts';

export const MEAN = {
  sent: 'wire_bytes_per_member_second',
  received: 'received_wire_bytes_per_member_second',
} as const;
export const PEAK = { sent: 'peak_wire_bytes_per_second', received: 'peak_received_wire_bytes_per_second' } as const;
export const DETECTION = 'detection_ms.max';
export const [CPU, MEMORY] = ['cpu_cores', 'memory_bytes'];
export const HEADLINE_LATENCIES = [DETECTION, 'write_all_ms.p50', 'broadcast_all_ms.p50'];
export const HEADLINE_METRICS = [MEAN.sent, PEAK.sent, ...HEADLINE_LATENCIES];

/** Returns the key of the same metric without headers. */
export const payloadOf = (wireMetric: string): string => wireMetric.replace('wire_', '');

/** Returns the key of the same metric with headers, as sent. */
const sentOnWire = (figure: string): string => figure.replace(/(received_)?(wire_)?bytes_per/, 'wire_bytes_per');

/** Returns the key of the mean for that of the busiest member, and any other key unchanged. */
const meanOf = (figure: string): string => figure.replace(/^busiest_(.*)_per_second$/, '$1_per_member_second');

/** Returns the metrics that a metric cannot be below: its payload, and for the busiest member the mean. */
const floorsOf = (figure: string): string[] => [payloadOf(figure), meanOf(figure)].filter((name) => name !== figure);

/** A real system is not extrapolated beyond this multiple of its largest measured size. */
const MAX_REACH = 25;
/**
 * Beyond this multiple of the largest size, a peak has only an interval. Real systems' fits held over one doubling. In
 * the simulator, fits that passed their test were 1.7 times too low at 2.2 times the size (`akka`), and 4 times too
 * high at 3 times (`aggregation`).
 */
export const MAX_PEAK_REACH = { simulated: 1.5, measured: 2.1 } as const;

type Interval = readonly [min: number, max: number];

export interface CapacityEstimate extends MetricAtSize {
  readonly basis: Basis;
  readonly value: number;
  /** The value is only a lower bound, because the event never completed. */
  readonly isCensored?: true;
  /**
   * The range of the runs or, if extrapolated, that in which one run is expected. Its end is Infinity if some event
   * never completed.
   */
  readonly between: Interval;
  /** For the bandwidth and the CPU of a real system under load: the part that remains without the load. */
  readonly idle?: number | undefined;
  /** How it was extrapolated. */
  readonly law?: Growth['law'];
}

export interface DeclinedEstimate extends MetricAtSize, Decline {
  /** The interval, if the fit supports that much. */
  readonly between?: Interval;
}

function estimateOf(row: Capacity['rows'][number]): CapacityEstimate {
  const { members, figure, scope, basis, median: value } = row;
  const between = [row.min, isCensored(row, 'max') ? Number.POSITIVE_INFINITY : row.max] as const;
  const idle = row.idle === undefined ? {} : { idle: Math.min(value, row.idle) };
  return {
    members,
    figure,
    scope,
    basis,
    value,
    between,
    ...idle,
    ...(isCensored(row, 'median') && { isCensored: true }),
  };
}

export class Estimates {
  /** For a real system, the runs may be under another load than `load`. */
  readonly capacity: Capacity;
  readonly load: Load;
  /** Undefined for protocols, which are simulated under every load. */
  readonly sampled: SystemRows | undefined;
  /** The runs under every load, and under this one. */
  readonly allRows: readonly (Capacity['rows'][number] & Load)[];
  readonly rows: Capacity['rows'];
  /** Where the values of runs come from. */
  readonly runBasis: Capacity['rows'][number]['basis'];
  /** The largest size that was run. */
  readonly largestRun: number;
  /** Whether each member still sent to every other at that size. */
  readonly isFullMesh: boolean;
  /** The largest size to which anything is extrapolated. */
  readonly reach: number;
  readonly #peakReach: number;
  readonly #scales: SyncScales;
  readonly #model: Model;
  readonly #growths = new Map<string, Growth | undefined>();

  constructor(capacity: Capacity, scales: SyncScales, load: Load = {}, sampled?: SystemRows) {
    const byLoad = sampled?.byLoad ?? [{ load, capacity }];
    this.capacity = capacity;
    this.load = load;
    this.sampled = sampled;
    this.allRows = byLoad.flatMap((each) => each.capacity.rows.map((row) => ({ ...row, ...each.load })));
    this.rows = this.allRows.filter((row) => isSameLoad(row, load));
    this.runBasis = this.allRows[0]?.basis ?? 'measured';
    this.#scales = scales;
    this.#model = new Model(byLoad, load, scales, this.runBasis === 'simulated' && sampled === undefined);
    this.isFullMesh = this.#model.isFullMesh();
    this.largestRun = capacity.sizes.at(-1)?.members ?? 0;
    this.#peakReach = Math.floor(MAX_PEAK_REACH[this.runBasis] * this.largestRun);
    this.reach = this.runBasis === 'measured' ? Math.min(MAX_SIZE, MAX_REACH * this.largestRun) : MAX_SIZE;
  }

  under(load: Load): Estimates {
    return new Estimates(this.capacity, this.#scales, load, this.sampled);
  }

  saturatedAt(members: number) {
    return saturatedAt(this.sampled?.runs ?? [], { ...this.load, members });
  }

  /** Returns what a real system's tested fit gives at a size, also at one that ran. */
  fitted(members: number, figure: string, scope = ''): Prediction | undefined {
    const growth = this.sampled && this.growth(figure, scope);
    return growth?.holdOut?.isWithinTolerance ? growth.at(members) : undefined;
  }

  /** Returns the factor by which full-state syncs are less frequent at this size. */
  readonly syncScaleAt = (members: number): number =>
    Math.max(1, ...[...this.capacity.sent.keys()].map((kind) => this.#scales(channelOf(kind))?.(members) ?? 1));

  /** Undefined if there is no fit, whether or not it passed its test. */
  growth(figure: string, scope = ''): Growth | undefined {
    if (this.#model.rowsOf(figure, scope).some((row) => isCensored(row, 'max'))) return undefined;
    return this.#growths.getOrInsertComputed(scopedName(scope, figure), () => this.#model.growth(figure, scope));
  }

  /** Whether any run measured the metric. */
  has(figure: string, scope: string): boolean {
    return this.#model.rowsOf(figure, scope).length > 0;
  }

  isRun(members: number): boolean {
    return this.capacity.sizes.some((size) => size.members === members);
  }

  /** Undefined if no run measured the metric, or it is of a kind that is never extrapolated. */
  at(members: number, figure: string, scope = ''): CapacityEstimate | DeclinedEstimate | undefined {
    const key = { members, figure, scope };
    const point = { ...this.load, members };
    const rows = this.#model.rowsOf(figure, scope);
    const row = rows.find((each) => isSamePoint(each, point));
    if (row !== undefined) return estimateOf(row);
    const { runs = [] } = this.sampled ?? {};
    const unusable = whyUnusable(runs, point, figure, scope);
    if (unusable !== undefined) return { ...key, ...unusable };
    if (rows.length === 0) return undefined;
    if (figure === COPIES) return this.#copies(key);
    const last = rows.findLast((each) => each.members === Math.min(members, this.largestRun));
    // Only the steady state is fitted to the load.
    if (
      last !== undefined &&
      phaseOf(key) !== 'steady' &&
      !rows.some((each) => isSamePoint(each, { ...point, members: last.members }))
    )
      return kindOfMetric(figure) && { ...key, declined: `it was measured only at ${pointText(loadOf(last))}` };
    const own = runs.find(({ spec }) => isSamePoint(spec, point));
    const isSound = own && !own.isOverloaded && whySpoilt(own, scopedName(scope, figure)) === undefined;
    if (this.sampled ? isSound : this.isRun(members)) return undefined;
    const fitted = this.#extrapolate(key);
    // A fit of the mean that passed its tests scatters less than the short runs.
    if (kindOfMetric(figure) === 'mean' && fitted !== undefined && 'value' in fitted) return fitted;
    const preformed = this.#preformedRows(figure, scope).find((each) => each.members === members);
    return preformed === undefined ? fitted : estimateOf(preformed);
  }

  /** The copies are the payload in units of the load, so a fit of their own could contradict the bandwidth. */
  #copies(key: MetricAtSize): CapacityEstimate | DeclinedEstimate | undefined {
    const payload = this.at(key.members, payloadOf(MEAN.sent));
    if (payload === undefined || 'declined' in payload) return payload && { ...payload, ...key };
    const copies = this.#model.rowsOf(COPIES, key.scope).toSorted((a, b) => b.members - a.members)[0];
    const sent = copies && this.#model.rowsOf(payload.figure).find((row) => isSamePoint(row, copies));
    if (!sent?.median || copies === undefined) return undefined;
    const offered = ({ ratePerSecond = 1, messageBytes = 1 }: Load): number => ratePerSecond * messageBytes;
    const factor = (copies.median * offered(copies)) / (sent.median * offered(this.load));
    const [low, high] = payload.between;
    return {
      ...payload,
      ...key,
      value: factor * payload.value,
      between: [factor * low, factor * high],
      idle: undefined,
    };
  }

  /** Payload and received traffic are declined together with what is sent on the wire. */
  #whyDeclined(key: MetricAtSize): Decline | undefined {
    const figure = sentOnWire(key.figure);
    const hasLead = figure !== key.figure && this.has(figure, key.scope);
    return (hasLead ? this.#whyUnfit({ ...key, figure }) : undefined) ?? this.#whyUnfit(key);
  }

  #whyUnfit(key: MetricAtSize): Decline | undefined {
    const { members, figure, scope } = key;
    const rows = this.#model.rowsOf(figure, scope);
    if (rows.some((row) => isCensored(row, 'max')))
      return { declined: 'in some runs it never reached all members', cause: 'incomplete' };
    if (!canFit(rows, members)) return { declined: `it was measured at fewer than ${MIN_SIZES} sizes` };
    const { holdOut } = this.growth(figure, scope) ?? {};
    // Growth that slows down is what a real system's climb is there to find. Such a miss only widens the interval.
    const hasSlowed = this.sampled !== undefined && (holdOut?.error ?? 0) > 0;
    if (holdOut?.isWithinTolerance === false && !hasSlowed && rows.every((row) => row.members !== members)) {
      const { error, members: tested } = holdOut;
      return {
        declined: `a fit to the smaller sizes misses ${tested} members${Number.isFinite(error) ? ` by ${formatChange(error)}` : ''}`,
      };
    }
    if (members > this.reach)
      return {
        declined: `${formatNumber(this.reach)} members is the limit, ${MAX_REACH} times the largest size measured`,
      };
    const uplink = kindOfMetric(figure) === 'latency' ? this.sampled?.uplinkBytesPerSecond : undefined;
    if (uplink !== undefined && (this.valueAt(members, MEAN.sent)?.value ?? 0) > uplink)
      return { declined: 'the estimated bandwidth fills the uplink, so messages would queue', cause: 'incomplete' };
    const mean = { ...key, figure: meanOf(figure) };
    if (kindOfMetric(mean.figure) !== 'mean') return undefined;
    const declined = knownErrorOf(this.capacity, mean, (each) => this.growth(mean.figure, each));
    return declined === undefined ? undefined : { declined };
  }

  #extrapolate(key: MetricAtSize): CapacityEstimate | DeclinedEstimate | undefined {
    const { members, figure, scope } = key;
    if (kindOfMetric(figure) === undefined || scope === PHASE_SCOPES.bootstrap) return undefined;
    const [declined, growth] = [this.#whyDeclined(key), this.growth(figure, scope)];
    if (growth === undefined || declined !== undefined) return { ...key, declined: '', ...declined };
    if (figure.startsWith('peak_') && members > this.#peakReach) {
      const reason = `a peak is extrapolated only up to ${formatNumber(this.#peakReach)} members`;
      return { ...key, declined: reason, between: this.#peakInterval(key, growth) };
    }
    return this.#ordered(key, growth.at(members), growth.law);
  }

  /** Each metric has its own fit, so their order must be enforced. */
  #ordered(key: MetricAtSize, prediction: Prediction, law: Growth['law']): CapacityEstimate {
    const { members, figure, scope } = key;
    const { value, low, high, idle } = prediction;
    const floors = floorsOf(figure).flatMap((name) => this.valueAt(members, name, scope) ?? []);
    const total = allTrafficOf(figure);
    const cap = total === figure ? this.#nextPercentile(members, figure, scope) : this.valueAt(members, total, scope);
    const ordered = (own: number, of: (other: CapacityEstimate) => number): number =>
      Math.min(Math.max(own, ...floors.map(of)), cap === undefined ? Number.POSITIVE_INFINITY : of(cap));
    const between = [ordered(low, (other) => other.between[0]), ordered(high, (other) => other.between[1])] as const;
    const own = ordered(value, (other) => other.value);
    return {
      ...key,
      basis: 'extrapolated',
      value: own,
      between,
      law,
      ...(idle !== undefined && { idle: Math.min(own, idle) }),
    };
  }

  #preformedRows(figure: string, scope: string): Capacity['rows'] {
    return rowsOf({ rows: this.capacity.preformedRows }, figure, scope);
  }

  /**
   * Widens the range to the growth that small clusters cannot rule out. A peak may level off, unless it
   * consists of full-state syncs. Linear growth may turn quadratic: each transfer grows with the size, and so may the
   * number of members that contact a restarted one.
   */
  #peakInterval({ members, figure, scope }: MetricAtSize, growth: Growth): Interval {
    const { value, low, high } = growth.at(members);
    const channels = [...this.capacity.sentOnWire.keys()].map(channelOf);
    const hasSyncs = (channels.includes(scope) ? [scope] : channels).every((name) => this.#scales(name) !== undefined);
    // The fit of the mean knows how syncs grow, and a peak is at least the mean.
    const mean = hasSyncs ? this.valueAt(members, meanOf(figure.replace('peak_', 'busiest_')), scope) : undefined;
    const least = hasSyncs ? Math.max(low, mean?.between[0] ?? 0) : Math.min(low, growth.at(this.largestRun).low);
    const near = growth.at(this.#peakReach);
    const quadratic = near.value > 0 ? near.high * (value / near.value) ** 2 : 0;
    // The peak lies between those of the smaller and larger clusters that were simulated, and above that of its
    // payload.
    const simulated = this.#preformedRows(figure, scope);
    const caps = simulated.flatMap((row) => (row.members > members ? row.max : []));
    const floors = simulated.flatMap((row) => (row.members < members ? [[row.min, row.max] as const] : []));
    const payload = floorsOf(figure).map((name) => this.at(members, name, scope)?.between ?? ([0, 0] as const));
    const atLeast = (own: number, end: 0 | 1): number =>
      Math.max(own, ...[...floors, ...payload].map((floor) => floor[end]));
    return [atLeast(least, 0), atLeast(Math.max(high, mean?.between[1] ?? 0, Math.min(quadratic, ...caps)), 1)];
  }

  #nextPercentile(members: number, figure: string, scope: string): CapacityEstimate | undefined {
    const { key, statistic } = splitStatistic(figure);
    const higher = statistic === undefined ? [] : STATISTICS.slice(STATISTICS.indexOf(statistic) + 1);
    const next = higher.find((name) => this.has(`${key}.${name}`, scope));
    return statistic?.startsWith('p') && next ? this.valueAt(members, `${key}.${next}`, scope) : undefined;
  }

  /** Like `at`, without the reason for a missing value. */
  valueAt(members: number, figure: string, scope = ''): CapacityEstimate | undefined {
    const estimate = this.at(members, figure, scope);
    return estimate === undefined || 'declined' in estimate ? undefined : estimate;
  }

  /** Returns where a metric's value or interval at this size comes from. */
  basisAt(members: number, figure: string = MEAN.sent): Basis {
    return this.valueAt(members, figure)?.basis ?? (this.isRun(members) ? this.runBasis : 'extrapolated');
  }

  /** Returns the event with the highest median peak. */
  peakEvent(members: number, figure: string): PeakEvent | undefined {
    const { basis } = this.valueAt(members, figure) ?? {};
    if (basis === undefined) return undefined;
    const peaks =
      basis !== 'extrapolated'
        ? PEAK_EVENTS.map((event) => ({ event, peak: this.valueAt(members, figure, PHASE_SCOPES[event])?.value ?? 0 }))
        : this.#model.eventPeaks(figure).map(({ event, at }) => ({
            event,
            peak: at({ ...this.load, members }).value,
          }));
    return peaks.toSorted((a, b) => b.peak - a.peak)[0]?.event;
  }

  /** Returns every metric in every scope at these sizes. */
  all(sizes: readonly number[]): (CapacityEstimate | DeclinedEstimate)[] {
    const series = new Map(this.allRows.map((row) => [scopedName(row.scope, row.figure), row]));
    return sizes.flatMap((members) =>
      [...series.values()].flatMap(({ figure, scope }) => this.at(members, figure, scope) ?? []),
    );
  }
}

/**
 * Tests the fit of a mean against simulations of larger clusters: those of this command that started formed, or else
 * stored ones. Returns a protocol's simulated mean relative to its fit, at the next simulated size or else the largest.
 */
function correctionOf({ preformedRows }: Capacity, protocol: string, fit: Growth, figure: string, members: number) {
  const rows = rowsOf({ rows: preformedRows }, figure, protocol);
  const row = rows.find((each) => each.members >= members) ?? rows.at(-1);
  if (row !== undefined) {
    const reference = `a simulation of ${formatNumber(row.members)} members`;
    return { reference, factor: row.mean / fit.at(row.members).value };
  }
  const stored = MODELS[protocol]?.fit?.findLast(({ aspect }) => aspect === 'mean bandwidth');
  return stored && { reference: `${stored.reference} with default settings`, factor: stored.actual / stored.hearsay };
}

/**
 * Says how a mean's fit is known to be off, if it is. In the mean of all protocols, each error counts by its protocol's
 * part.
 */
function knownErrorOf(
  capacity: Capacity,
  { members, figure, scope }: { readonly members: number; readonly figure: string; readonly scope: string },
  fitOf: (scope: string) => Growth | undefined,
): string | undefined {
  if (capacity.rows[0]?.basis !== 'simulated') return undefined;
  for (const protocol of scope === '' ? new Set([...capacity.sentOnWire.keys()].map(channelOf)) : [scope]) {
    const fit = fitOf(protocol);
    const correction = fit && correctionOf(capacity, protocol, fit, figure, members);
    if (fit === undefined || correction === undefined) continue;
    const { factor, reference } = correction;
    const predicted = fitOf(scope)?.at(members).value ?? 0;
    const ratio = predicted / (predicted + (factor - 1) * fit.at(members).value);
    if (ratio < TOLERANCES.mean[0] || ratio > TOLERANCES.mean[1])
      return `the fit of ${protocol} misses ${reference} by ${formatChange(1 / factor - 1)}`;
  }
  return undefined;
}
