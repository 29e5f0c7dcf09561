/** What is to be measured of a real system, and the runs that an answer needs beside those of the climb. */
import type { Needs, Resources } from './forecast.ts';
import { MIN_SIZES } from './growth.ts';
import { isSamePoint, type Load, type Point, roundTo, valuesOf } from './load.ts';
import type { MeasuredRun } from './measured-run.ts';
import type { RunSpec } from './run-spec.ts';

/** The sizes on the way. Few and round ones let a later call reuse their runs, and divide evenly among regions. */
export const STEPS = [3, 4, 6, 9, 12, 18, 24, 30, 36, 48, 60, 72, 96, 120, 150, 198];
const RATE_STEP = 3;
export const MAX_RATE_REACH = 10;
/** An extrapolation gets this many sizes, if there is time. */
const FITTED_SIZES = 4;

export interface Design {
  /** The sizes that are wanted, ascending. */
  readonly sizes: readonly number[];
  /** The largest size for which an answer is wanted. */
  readonly target: number;
  /** The loads that were asked for, the heaviest last. */
  readonly loads: readonly Load[];
  /** `climb` may stop at any size, `fit` runs only `sizes`, and `exact` also runs every load at each of them. */
  readonly mode: 'climb' | 'fit' | 'exact';
  /** Those of `STEPS` that the plan and the backend allow. */
  readonly steps: readonly number[];
  readonly firstSize: number;
  readonly maxMembers: number;
  readonly host: Resources;
  readonly budgetMs: number;
  /** The user gave the budget, so even the first run and the required repeats must keep to it. */
  readonly isLimited?: boolean;
  readonly endsIdle?: true | undefined;
  /** The runs of each wanted point. Those beyond `min` need time to spare. */
  readonly runs: { readonly min: number; readonly max: number };
  /** How many runs of the largest size the caller adds afterwards. */
  readonly laterRuns: number;
  plannedMs(spec: RunSpec): number;
}

/** Why the point in question did not run, and what it would take. */
export interface Stop {
  readonly limit: 'cpu' | 'memory' | 'time' | 'backend' | 'start';
  readonly point: Point;
  readonly needs: Needs;
  readonly host: Resources;
}

export interface Sampled {
  readonly runs: readonly MeasuredRun[];
  /** The heaviest load, at the rate that the host carried in the largest cluster. */
  readonly reference: Load;
  readonly stop?: Stop | undefined;
}

/** Returns the runs to add to those on the way up (`path`), the most useful first. */
export function furtherRuns(design: Design, path: readonly MeasuredRun[], finished: readonly MeasuredRun[]): RunSpec[] {
  const { mode, sizes, target, loads, steps, runs } = design;
  const top: RunSpec = { members: 0, ...path.at(-1)?.spec, kind: 'steady' };
  const wanted = sizes.filter((size) => size <= top.members);
  const isFitted = mode !== 'exact' && target > top.members;
  const ran = valuesOf(path, ({ spec }) => spec.members);
  const added: number[] = [];
  // Contention spoils the times of the largest size, which are then fitted too.
  const needsSizes = mode === 'climb' && (isFitted || path.at(-1)?.contention !== undefined);
  for (const part of needsSizes ? [0.5, 0.75, 0.34, 0.25] : []) {
    const size = steps.findLast((each) => each <= part * top.members);
    if (size && ran.length + added.length < FITTED_SIZES && ![...ran, ...added].includes(size)) added.push(size);
  }
  const answered =
    mode === 'exact' ? wanted : valuesOf([...wanted, ...(isFitted ? [...ran, ...added] : [])], (size) => size);
  const otherLoadsAt = (members: number): RunSpec[] =>
    loads.slice(0, -1).map((load) => {
      const ratePerSecond = load.ratePerSecond && Math.min(load.ratePerSecond, top.ratePerSecond ?? Infinity);
      return { ...top, ...load, ratePerSecond, members };
    });
  const byOtherLoads = answered.map(otherLoadsAt);
  const [third, ...further] = added.map((members): RunSpec => ({ ...top, members, kind: 'crash' }));
  // Each load first gets the sizes that a fit needs: the largest, and the two that take the least time.
  const needed = [
    ran.length < MIN_SIZES ? third : undefined,
    byOtherLoads.at(-1),
    ...byOtherLoads.slice(0, MIN_SIZES - 1),
  ];
  const all = [...needed, third, further, ...byOtherLoads].flatMap((each) => each ?? []);
  const done = finished.map(({ spec }) => spec);
  // Something else overloaded the host during these, which leaves them without times.
  const disturbed = path.filter(
    (run) => runs.max === 1 && run.isOverloaded && !run.contention && !run.limit && answered.includes(run.spec.members),
  );
  return [
    ...all.filter((spec, at) => ![...done, ...all.slice(0, at)].some((other) => isSamePoint(other, spec))),
    ...disturbed.toReversed().map(({ spec }) => ({ ...spec, isRepeat: true })),
  ];
}

/** Below one message a second, a steady state has too few of them. */
export function slower(spec: RunSpec) {
  const ratePerSecond = Math.max(1, roundTo(2, (spec.ratePerSecond ?? 0) / RATE_STEP));
  return 2 * ratePerSecond <= (spec.ratePerSecond ?? 0) ? { ...spec, ratePerSecond } : undefined;
}
