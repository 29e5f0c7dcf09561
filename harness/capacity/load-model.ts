/** A real system's steady state at any size, rate and message size: measured, or from a fit that passed its tests. */
import { entryOf } from '../../impl/primitives/entries.ts';
import { LATENCY_METRICS } from '../facts/metrics/declarations/load.ts';
import { OVERLOADED } from '../model/recorded/overload.ts';
import { splitStatistic } from '../model/results/measurements.ts';
import { formatChange } from '../util/format.ts';
import type { Sampled } from './design.ts';
import { type HoldOut, holdOutOf, MIN_SIZES, type Prediction } from './extrapolation.ts';
import { TOLERANCES } from './growth.ts';
import {
  distinctLoads,
  isSameLoad,
  isSamePoint,
  type Load,
  type Point,
  pointText,
  rateText,
  valuesOf,
} from './load.ts';
import { type FitKind, fitLoad } from './load-fit.ts';
import type { MeasuredRun } from './measured-run.ts';
import { aggregateCapacity, type CapacityRow, isCensored, phaseOf, rowsOf, scopedName } from './rows.ts';

/** A fit passes its test within these ratios, or within their squares if the scatter of the runs explains the miss. */
const TOLERANCE = { bandwidth: TOLERANCES.mean, cpu: [0.65, 1.35], memory: [0.65, 1.35], latency: [0.5, 2] } as const;
/** The relative error that a fit is assumed to gain with each doubling beyond the runs, even if its tests show less. */
const MIN_DRIFT = { bandwidth: 0.05, cpu: 0.1, memory: 0.08, latency: 0.2 } as const;
/** Covers 95 % with the ten or so degrees of freedom that the scatter has. */
const ERRORS = 2.2;
const MAX_RATE_REACH = 10;

export type LoadRow = CapacityRow & Load;

export interface TestedFit {
  readonly tests: readonly (HoldOut & Point)[];
  at(point: Point): Prediction;
}

const isTime = (name: string): boolean => splitStatistic(name).key.endsWith('_ms');

function kindOf(figure: string): FitKind | undefined {
  if (/bytes_per_member_second$|^busiest_.*bytes/.test(figure)) return 'bandwidth';
  if (figure.endsWith('cpu_cores')) return 'cpu';
  if (figure === 'memory_bytes') return 'memory';
  return LATENCY_METRICS.includes(splitStatistic(figure).key) ? 'latency' : undefined;
}

/** A backlog spoils every value of a run, and an overloaded host its times. The overall peak needs a crash. */
export function withUsableMetrics(run: MeasuredRun): MeasuredRun {
  const isUsable = (name: string): boolean =>
    run.backlog === undefined &&
    !(run.isOverloaded && isTime(name)) &&
    (run.spec.kind === 'crash' || !/^([^:]+\/)?peak_/.test(name));
  return { ...run, metrics: Object.fromEntries(Object.entries(run.metrics).filter(([name]) => isUsable(name))) };
}

export interface Decline {
  /** Why the metric has no value. */
  readonly declined: string;
  /** Set if more runs here would not help: the host is too small, or the event does not always complete. */
  readonly cause?: 'host' | 'incomplete' | undefined;
}

export class LoadModel {
  readonly sampled: Sampled;
  readonly rows: readonly LoadRow[];
  readonly #series = new Map<string, { readonly rows: LoadRow[]; readonly text: string }>();
  /** By the text of the series, because a system's own scope repeats the values of the whole run. */
  readonly #fits = new Map<string, TestedFit>();

  constructor(sampled: Sampled, wanted: readonly string[] = []) {
    this.sampled = sampled;
    this.rows = distinctLoads(sampled.runs.map(({ spec }) => spec)).flatMap((load) => {
      const runs = sampled.runs.filter(({ spec }) => isSameLoad(spec, load)).map(withUsableMetrics);
      return aggregateCapacity(runs, [], wanted).rows.map((row) => ({ ...row, ...load }));
    });
  }

  /** Under a single load, bandwidth and latency have more specific fits (growth.ts). */
  covers(figure: string, scope: string): boolean {
    const kind = phaseOf({ figure, scope }) === 'steady' ? kindOf(figure) : undefined;
    return kind === 'cpu' || kind === 'memory' || (kind !== undefined && this.sampled.check !== undefined);
  }

  #seriesOf(figure: string, scope: string) {
    return entryOf(this.#series, scopedName(scope, figure), () => {
      const rows: LoadRow[] = rowsOf(this, figure, scope);
      return { rows, text: `${kindOf(figure)} ${rows.map(({ values }) => values)}` };
    });
  }

  rowsOf(figure: string, scope = ''): readonly LoadRow[] {
    return this.#seriesOf(figure, scope).rows;
  }

  /** Returns a run whose backlog shows that this load is too much: for the service, or at this point for the host. */
  saturatedAt(point: Point): MeasuredRun | undefined {
    const { runs, check } = this.sampled;
    return runs.find(({ spec, backlog }) => {
      if (backlog === undefined || check === undefined) return backlog && isSamePoint(spec, point);
      // A fit knows nothing of queues, so it cannot tell whether another size would have carried the load.
      const limit = Math.min(backlog.carriedPerSecond, spec.ratePerSecond ?? 0);
      const isOutgrown = runs.some(
        (other) =>
          !other.backlog &&
          isSameLoad(other.spec, spec) &&
          other.spec.members > spec.members &&
          other.spec.members <= point.members,
      );
      return backlog.limit === 'service' && (point.ratePerSecond ?? 0) >= limit && !isOutgrown;
    });
  }

  /** Says why the runs that measured a metric give no value for this point, if that is so. */
  whyUnusable(point: Point, figure: string, scope: string): Decline | undefined {
    const key = scopedName(scope, splitStatistic(figure).key);
    const runs = this.sampled.runs.filter(({ metrics }) => key in metrics);
    const { spec, backlog } = (runs.length > 0 && this.saturatedAt(point)) || {};
    if (spec && backlog) {
      const who = { service: 'the service', host: 'this machine', hearsay: 'hearsay' }[backlog.limit];
      return {
        declined: `a backlog grew with ${pointText(spec)}, of which ${who} carried ${rateText(backlog.carriedPerSecond)}`,
      };
    }
    const spoilt = runs.find((run) => run.backlog !== undefined || (run.isOverloaded && isTime(figure)));
    const hasFewSizes = valuesOf(this.rowsOf(figure, scope), ({ members }) => members).length < MIN_SIZES;
    return spoilt && hasFewSizes
      ? { declined: `${OVERLOADED} with ${pointText(spoilt.spec)}`, cause: 'host' }
      : undefined;
  }

  /** Undefined if there is no fit, whether or not it passed its tests. */
  fit(figure: string, scope = ''): TestedFit | undefined {
    const [kind, { rows, text }] = [kindOf(figure), this.#seriesOf(figure, scope)];
    const sizes = valuesOf(rows, ({ members }) => members);
    if (kind === undefined || sizes.length < MIN_SIZES || rows.some((row) => isCensored(row, 'max'))) return undefined;
    return entryOf(this.#fits, text, () => testedFit(kind, rows, this.sampled));
  }

  /** Says why a fit must not be used at this point, if that is so. */
  whyUnfit({ members, ratePerSecond = 0 }: Point, figure: string, scope: string): Decline | undefined {
    const rows = this.rowsOf(figure, scope);
    const { tests = [] } = this.fit(figure, scope) ?? {};
    // Up to the largest size, only the test of the load matters.
    const failed = tests.slice(members > (tests[0]?.members ?? 0) ? 0 : 1).find((test) => !test.isWithinTolerance);
    if (failed)
      return { declined: `a fit to the other runs misses ${pointText(failed)} by ${formatChange(failed.error)}` };
    const highest = Math.max(...rows.map((row) => row.ratePerSecond ?? 0));
    return ratePerSecond > MAX_RATE_REACH * highest
      ? { declined: `${OVERLOADED} above ${rateText(highest)}`, cause: 'host' }
      : undefined;
  }
}

function predictorOf(kind: FitKind, rows: readonly LoadRow[], drift: number): TestedFit['at'] {
  const samples = rows.flatMap(({ members, ratePerSecond, messageBytes, values }) =>
    values.map((value) => ({ members, ratePerSecond, messageBytes, value })),
  );
  const predict = fitLoad(kind, samples);
  return (point) => {
    const doublings = (axis: keyof Point): number =>
      Math.max(0, Math.log2((point[axis] ?? 1) / Math.max(...rows.map((row) => row[axis] ?? 1))));
    const { value, error } = predict(point);
    const factor = Math.exp(ERRORS * error + drift * (doublings('members') + doublings('ratePerSecond')));
    return { value, low: value / factor, high: value * factor };
  };
}

/** One test leaves out the largest size, and the other a rate and a message size. */
function testedFit(kind: FitKind, rows: readonly LoadRow[], { reference, check }: Sampled): TestedFit {
  const largest = Math.max(...rows.map(({ members }) => members));
  const groups = [
    rows.filter(({ members }) => members === largest),
    rows.filter((row) => check && isSamePoint(row, check)),
  ];
  const tests = groups.flatMap((unseen) => {
    const row = unseen.find((each) => isSameLoad(each, reference)) ?? unseen[0];
    if (row === undefined) return [];
    const seen = rows.filter((each) => !unseen.includes(each));
    const test = holdOutOf(predictorOf(kind, seen, MIN_DRIFT[kind])(row), row, TOLERANCE[kind]);
    const { ratePerSecond, messageBytes } = row;
    const [min, max] = TOLERANCE[kind];
    const isScatter = test.isInside && 1 + test.error >= min ** 2 && 1 + test.error <= max ** 2;
    return { ...test, ratePerSecond, messageBytes, isWithinTolerance: test.isWithinTolerance || isScatter };
  });
  // A miss within the interval is scatter, which the interval already has.
  const miss = tests[0]?.isInside === false ? Math.abs(Math.log1p(tests[0].error)) : 0;
  return { tests, at: predictorOf(kind, rows, Math.max(MIN_DRIFT[kind], miss)) };
}
