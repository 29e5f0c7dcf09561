/** The model: chooses the runs and the shapes for each metric, and tests its fit on the largest size. */
import { entryOf, groupBy } from '../../impl/primitives/entries.ts';
import { BYTE_COUNTS } from '../facts/bandwidth.ts';
import { meanKey } from '../facts/metrics/declarations/bandwidth.ts';
import { channelOf } from '../facts/traffic.ts';
import { median, sumOf } from '../util/statistics.ts';
import { type Curve, fitCurve, type Prediction, type Sample } from './fit.ts';
import { isSameLoad, isSamePoint, type Load, loadOf, type Point, valuesOf } from './load.ts';
import { allTrafficOf, KINDS, kindOfMetric, type MetricKind, SIMULATED, TOLERANCES } from './metric-kinds.ts';
import { type Capacity, type CapacityRow, PEAK_EVENTS, PEERS, PHASE_SCOPES, scopedName } from './rows.ts';
import { type BySize, CROSSING_SHAPES, costShapes, detectionShapes, fanoutsOf, isFullMesh } from './shapes.ts';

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
  /** False if the value rests on runs at other rates, and these contradict a cost that is linear in the rate. */
  readonly fitsRates: boolean;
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
    this.#series = groupBy(rows, ({ scope, figure }) => scopedName(scope, figure));
    const peers = this.rowsOf(PEERS);
    this.#peers = sizesOf(peers).flatMap((members) => this.#nearest(peers, members) ?? []);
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
    const needsRates = (kind === 'mean' || kind === 'cpu') && tested.ratePerSecond !== this.#load.ratePerSecond;
    const fitsRates = !needsRates || followsRates(at, rows, TOLERANCES[kind]);
    return { law: name, holdOut, fitsRates, at: (members) => at({ ...this.#load, members }) };
  }

  /** Each event has its own shape, since the one with the highest peak may change with the size. */
  eventPeaks(figure: string, upTo = Infinity) {
    return PEAK_EVENTS.map((event) => ({
      event,
      ...this.#fit('peak', this.rowsOf(figure, PHASE_SCOPES[event]), upTo),
    }));
  }

  /** Returns the sample of a size under this load, or else at the highest rate. */
  #nearest(samples: readonly Sample[], size: number): Sample | undefined {
    const all = samples.filter(({ members }) => members === size);
    all.sort((a, b) => (b.ratePerSecond ?? 0) - (a.ratePerSecond ?? 0));
    return all.find((each) => isSameLoad(each, this.#load)) ?? all[0];
  }

  #test(kind: MetricKind, curve: Curve, sample: Sample): HoldOut {
    const [predicted, actual, [min, max]] = [curve.at(sample), median(sample.values), TOLERANCES[kind]];
    const { value, low, high } = predicted;
    const error = value === actual ? 0 : value / actual - 1;
    // Real clusters grow in large steps with one run each, so only what the interval does not explain is a miss.
    const [least, most] = this.#isSimulated ? [value, value] : [low, high];
    const isWithinTolerance = most >= min * actual && least <= max * actual;
    const isInside = actual >= low && actual <= high;
    return { ...predicted, ...loadOf(sample), members: sample.members, actual, error, isInside, isWithinTolerance };
  }

  /** Widens the interval of the fit by what the sizes up to `upTo` cannot show. */
  #predictor(kind: MetricKind, figure: string, scope: string, upTo: number, drift: number): Curve {
    const curve = this.#curve(kind, figure, scope, upTo);
    const { ratePerSecond: measuredRate = 1 } = this.#nearest(this.rowsOf(figure, scope), upTo) ?? {};
    const traffic = kind === 'cpu' ? this.#curve('mean', meanKey('wire_bytes'), '', upTo) : undefined;
    const at = (point: Point): Prediction => {
      let { value, low, high } = curve.at(point);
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
      return { value: Math.min(max, value), low: Math.min(max, low / factor), high: Math.min(max, high * factor) };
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
    const carriesLoad = kinds.length === 1 && this.#load.ratePerSecond !== undefined;
    return kinds
      .filter((name) => ['', name, channelOf(name)].includes(scope))
      .map((name) => {
        const samples = this.#runs.flatMap(({ load, capacity }) =>
          (sentIn(capacity).get(name) ?? []).map((each) => ({ ...each, ...load })),
        );
        const syncScale = SYNC_KIND.test(name) ? this.#scales(channelOf(name)) : undefined;
        return this.#fit('mean', samples, upTo, name, (known) => costShapes({ ...known, syncScale, carriesLoad }));
      });
  }

  #fit(kind: MetricKind, all: readonly Sample[], upTo: number, variant = '', shapesOf = KINDS[kind].shapes): Curve {
    const samples = this.#relevant(kind, all).filter(({ members }) => members <= upTo);
    return entryOf(
      this.#curves,
      `${kind} ${variant} ${samples.map(({ members, values }) => [members, values])}`,
      () => {
        const varies = (axis: keyof Load): boolean => samples.some((each) => each[axis] !== this.#load[axis]);
        const shapes = shapesOf({
          largest: sizesOf(samples).at(-1) ?? 0,
          fanouts: fanoutsOf(this.#peers.filter(({ members }) => members <= upTo)),
          variesRate: varies('ratePerSecond'),
          variesBytes: varies('messageBytes'),
        });
        const sparse =
          kind === 'peers' && !this.isFullMesh(upTo) ? samples.filter((each) => !isFullMesh(each)) : samples;
        return fitCurve(sparse, shapes, KINDS[kind].scatter * (this.#isSimulated ? SIMULATED.scatter : 1));
      },
    );
  }

  /**
   * Traffic is nearly linear in the load, so other loads show which part of it is idle. The other metrics are not, and
   * do without other loads if they can.
   */
  #relevant(kind: MetricKind, all: readonly Sample[]): readonly Sample[] {
    const own = all.filter((each) => isSameLoad(each, this.#load));
    return kind !== 'mean' && own.length >= MIN_SIZES && sizesOf(own).at(-1) === sizesOf(all).at(-1) ? own : all;
  }
}

/** Whether a fit gives the ratio between any two samples that differ only in their rate. */
function followsRates(at: Curve['at'], samples: readonly Sample[], [min, max]: readonly [number, number]): boolean {
  const errorOf = (sample: Sample): number => at(sample).value / median(sample.values);
  return !samples.some((fast) =>
    samples.some((slow) => {
      const { ratePerSecond = 0 } = fast;
      if ((slow.ratePerSecond ?? 0) >= ratePerSecond || !isSamePoint({ ...slow, ratePerSecond }, fast)) return false;
      const ratio = errorOf(fast) / errorOf(slow);
      return ratio < min || ratio > max;
    }),
  );
}

function combined(curves: readonly Curve[], point: Point, combine: (...values: number[]) => number): Prediction {
  const parts = curves.map(({ at }) => at(point));
  const of = (end: keyof Prediction): number => combine(...parts.map((part) => part[end]));
  return { value: of('value'), low: of('low'), high: of('high') };
}

/** The errors of the parts are taken as independent. */
function totalOf(parts: readonly Prediction[], factor: number): Prediction {
  const value = factor * sumOf(parts.map((part) => part.value));
  const to = (end: keyof Prediction): number => factor * Math.hypot(...parts.map((part) => part[end] - part.value));
  return { value, low: value - to('low'), high: value + to('high') };
}
