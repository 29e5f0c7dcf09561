/** The model: chooses the runs and the shapes for each metric, and tests its fit on the largest size. */
import { BYTE_COUNTS } from '../../domain/facts/bandwidth.ts';
import { meanKey } from '../../domain/facts/metrics/declarations/bandwidth.ts';
import { channelOf } from '../../domain/facts/traffic.ts';
import { median, sumOf } from '../../util/statistics.ts';
import { costCurveOf, curveOf, nearestSamples } from './curves.ts';
import { type Curve, type Prediction, type Sample, totalOf } from './fit.ts';
import { isSamePoint, type Load, loadOf, type Point, valuesOf } from './load.ts';
import { allTrafficOf, KINDS, kindOfMetric, type MetricKind, SIMULATED, TOLERANCES } from './metric-kinds.ts';
import { type Capacity, type CapacityRow, PEAK_EVENTS, PEERS, PHASE_SCOPES, scopedName } from './rows.ts';
import {
  type BySize,
  CROSSING_SHAPES,
  costShapes,
  detectionShapes,
  fanoutsOf,
  isFullMesh,
  operationShapes,
} from './shapes.ts';

/** A fit needs two sizes, and its test a third. */
export const MIN_SIZES = 3;

/** CPU time scatters so much that this part of it may grow with the traffic, without a fit showing that. */
const HIDDEN_CPU = 0.4;
const MEANS = BYTE_COUNTS.map(meanKey);
/** The kinds of message that carry full-state syncs. */
const SYNC_KIND = /\.(sync[^.]*|tcp)$/;

/** Returns a protocol's `syncIntervalScale`. */
export type SyncScales = (protocol: string) => BySize | undefined;

/** The prediction of the largest size from the smaller ones. */
export interface HoldOut extends Prediction, Point {
  /** The median of the runs at that size. */
  readonly actual: number;
  /** Of the prediction, relative to `actual`. */
  readonly error: number;
  readonly isInside: boolean;
  readonly isWithinTolerance: boolean;
}

export interface Growth {
  readonly law: string;
  /** Undefined with fewer than `MIN_SIZES` sizes. */
  readonly holdOut: HoldOut | undefined;
  at(members: number): Prediction;
}

export type RunsByLoad = readonly { readonly load: Load; readonly capacity: Capacity }[];

const sizesOf = (samples: readonly Point[]): number[] => valuesOf(samples, ({ members }) => members);

/** Predicts the metrics under one load, from the runs of all loads that have its state. */
export class Model {
  readonly #runs: RunsByLoad;
  readonly #load: Load;
  readonly #scales: SyncScales;
  readonly #isSimulated: boolean;
  readonly #series: ReadonlyMap<string, readonly (CapacityRow & Load)[]>;
  readonly #peers: readonly Sample[];
  /** By their samples, because several scopes have the same values. */
  readonly #curves = new Map<string, Curve>();

  constructor(runs: RunsByLoad, load: Load, scales: SyncScales, isSimulated: boolean) {
    this.#runs = runs.filter((each) => each.load.preloadKeys === load.preloadKeys);
    this.#load = load;
    this.#scales = scales;
    this.#isSimulated = isSimulated;
    const rows = this.#runs.flatMap(({ load, capacity }) => capacity.rows.map((row) => ({ ...row, ...load })));
    this.#series = Map.groupBy(rows, ({ scope, figure }) => scopedName(scope, figure));
    const peers = this.rowsOf(PEERS);
    this.#peers = nearestSamples(peers, load);
  }

  rowsOf(figure: string, scope = '') {
    return this.#series.get(scopedName(scope, figure)) ?? [];
  }

  /** Whether each member still sent to every other in the largest cluster up to this size. */
  isFullMesh(upTo = Infinity): boolean {
    const largest = this.#peers.findLast(({ members }) => members <= upTo);
    return largest !== undefined && isFullMesh(largest);
  }

  /** Undefined if the metric is never extrapolated, or no run measured it. */
  growth(figure: string, scope: string): Growth | undefined {
    const [kind, rows] = [kindOfMetric(figure), this.rowsOf(figure, scope)];
    const sizes = sizesOf(rows);
    const [largest = 0, previous = 0] = sizes.toReversed();
    const tested = this.#nearest(rows, largest);
    if (kind === undefined || tested === undefined) return undefined;
    const drift = KINDS[kind].drift * (this.#isSimulated && kind !== 'peak' ? SIMULATED.drift : 1);
    const holdOut =
      sizes.length < MIN_SIZES
        ? undefined
        : this.#test(kind, this.#predictor(kind, figure, scope, previous, drift), tested);
    // A miss within the interval is scatter, which the interval already has.
    const miss = holdOut?.isInside === false ? Math.abs(Math.log1p(holdOut.error)) : 0;
    const shown = Math.min(1, miss / Math.max(1, Math.log2(largest / previous)));
    const { name, at } = this.#predictor(kind, figure, scope, largest, Math.max(drift, shown));
    return { law: name, holdOut, at: (members) => at({ ...this.#load, members }) };
  }

  /** Each event has its own shape, since the one with the highest peak may change with the size. */
  eventPeaks(figure: string, upTo = Infinity) {
    return PEAK_EVENTS.map((event) => ({
      event,
      ...this.#fit('peak', this.rowsOf(figure, PHASE_SCOPES[event]), upTo),
    }));
  }

  #nearest(samples: readonly Sample[], size: number): Sample | undefined {
    return nearestSamples(samples, this.#load).find(({ members }) => members === size);
  }

  #test(kind: MetricKind, curve: Curve, sample: Sample): HoldOut {
    const [predicted, actual, [min, max]] = [curve.at(sample), median(sample.values), TOLERANCES[kind]];
    const { value, low, high } = predicted;
    const error = value === actual ? 0 : value / actual - 1;
    // Real clusters grow in large steps with one run each, so only what the interval does not explain is a miss.
    const [least, most] = this.#isSimulated ? [value, value] : [low, high];
    const isWithinTolerance = most >= min * actual && least <= max * actual;
    const isInside = actual >= low && actual <= high;
    const point = { ...loadOf(sample), members: sample.members };
    return { value, low, high, ...point, actual, error, isInside, isWithinTolerance };
  }

  /** Widens the interval of the fit by what the sizes up to `upTo` cannot show. */
  #predictor(kind: MetricKind, figure: string, scope: string, upTo: number, drift: number): Curve {
    const curve = this.#curve(kind, figure, scope, upTo);
    const { ratePerSecond: measuredRate = 1 } = this.#nearest(this.rowsOf(figure, scope), upTo) ?? {};
    const traffic = kind === 'cpu' ? this.#curve('mean', meanKey('wire_bytes'), '', upTo) : undefined;
    const at = (point: Point): Prediction => {
      let { value, low, high, idle } = curve.at(point);
      if (point.members > upTo && this.isFullMesh(upTo)) {
        // If the fanout stops here, so does the cost, and messages need further hops.
        const last = curve.at({ ...point, members: upTo });
        low = Math.min(low, last.low);
        if (kind === 'latency') high = Math.max(high, last.value * Math.ceil(Math.log(point.members) / Math.log(upTo)));
      }
      if (point.members > upTo && traffic !== undefined) {
        const last = { ...point, members: upTo };
        const growth = traffic.at(point).value / (traffic.at(last).value || Infinity);
        high = Math.max(high, HIDDEN_CPU * curve.at(last).value * growth);
      }
      const beyond = Math.max(1, point.members / upTo) * Math.max(1, (point.ratePerSecond ?? 1) / measuredRate);
      const factor = Math.exp(drift * Math.log2(beyond));
      const max = kind === 'peers' ? point.members - 1 : Infinity;
      return {
        value: Math.min(max, value),
        low: Math.min(max, low / factor),
        high: Math.min(max, high * factor),
        idle,
      };
    };
    return { name: curve.name, at };
  }

  #curve(kind: MetricKind, figure: string, scope: string, upTo: number): Curve {
    if (figure.startsWith('peak_') && scope === '') {
      const events = this.eventPeaks(figure, upTo);
      return { name: 'by event', at: (point) => combined(events, point, Math.max) };
    }
    const rows = this.rowsOf(figure, scope);
    if (allTrafficOf(figure) !== figure) return this.#crossRegionCurve(rows, allTrafficOf(figure), upTo);
    const parts = MEANS.includes(figure) ? this.#messageCurves(figure, scope, upTo) : [];
    if (parts.length > 0) {
      // What is received is what is sent, less the fraction that was lost at the largest size.
      const [own = 0, sent = 0] = [rows, this.rowsOf(figure.replace('received_', ''), scope)].map((each) =>
        sumOf(this.#nearest(each, upTo)?.values ?? []),
      );
      return {
        name: 'by kind of message',
        at: (point) =>
          totalOf(
            parts.map(({ at }) => at(point)),
            own / sent || 0,
          ),
      };
    }
    // Only SWIM has a theoretical detection time.
    const isStepped = this.#runs[0]?.capacity.theory.some((each) => each.figure === 'detection_ms.max') === true;
    if (figure.startsWith('detection_'))
      return this.#fit(kind, rows, upTo, 'detection', () => detectionShapes(isStepped));
    if (figure.startsWith('busiest_')) return this.#fit(kind, rows, upTo, 'busiest', costShapes);
    return this.#fit(kind, kind === 'peers' ? this.#peers : rows, upTo);
  }

  /** What crosses regions is a fraction of all traffic. */
  #crossRegionCurve(rows: readonly Sample[], totalFigure: string, upTo: number): Curve {
    const fractions = rows.map((row) => {
      const sent = this.rowsOf(totalFigure).find((each) => isSamePoint(each, row))?.mean || Infinity;
      return { ...row, values: row.values.map((value) => value / sent) };
    });
    const total = this.#curve('mean', totalFigure, '', upTo);
    const fraction = this.#fit('mean', fractions, upTo, 'crossing', () => CROSSING_SHAPES);
    return {
      name: total.name,
      at: (point) => combined([total, fraction], point, (all = 0, part = 0) => all * Math.min(1, part)),
    };
  }

  /** Each kind of message has its own shape. */
  #messageCurves(figure: string, scope: string, upTo: number): Curve[] {
    const sentIn = (capacity: Capacity) => (figure.includes('wire') ? capacity.sentOnWire : capacity.sent);
    const kinds = [...new Set(this.#runs.flatMap(({ capacity }) => [...sentIn(capacity).keys()]))];
    return kinds
      .filter((name) => ['', name, channelOf(name)].includes(scope))
      .map((name) => {
        const samples = this.#runs.flatMap(({ load, capacity }) =>
          (sentIn(capacity).get(name) ?? []).map((each) => ({ ...each, ...load })),
        );
        const syncScale = SYNC_KIND.test(name) ? this.#scales(channelOf(name)) : undefined;
        return this.#fit('mean', samples, upTo, name, (known) => costShapes({ ...known, syncScale }));
      });
  }

  #fit(kind: MetricKind, all: readonly Sample[], upTo: number, variant = '', shapesOf = KINDS[kind].shapes): Curve {
    const samples = all.filter(({ members }) => members <= upTo);
    const key = `${kind} ${variant} ${samples.map(({ members, values, idle }) => [members, values, idle])}`;
    return this.#curves.getOrInsertComputed(key, () => {
      const known = {
        largest: sizesOf(samples).at(-1) ?? 0,
        fanouts: fanoutsOf(this.#peers.filter(({ members }) => members <= upTo)),
      };
      const scatter = KINDS[kind].scatter * (this.#isSimulated ? SIMULATED.scatter : 1);
      const settings = { load: this.#load, shapes: shapesOf(known), scatter };
      if ((kind === 'mean' && variant !== 'crossing') || kind === 'cpu')
        return costCurveOf(samples, settings, operationShapes(known));
      const isSparse = kind === 'peers' && !this.isFullMesh(upTo);
      return curveOf(isSparse ? samples.filter((each) => !isFullMesh(each)) : samples, settings);
    });
  }
}

function combined(curves: readonly Curve[], point: Point, combine: (...values: number[]) => number): Prediction {
  const parts = curves.map(({ at }) => at(point));
  const of = (end: 'value' | 'low' | 'high'): number => combine(...parts.map((part) => part[end]));
  return { value: of('value'), low: of('low'), high: of('high') };
}
