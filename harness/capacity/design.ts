/**
 * Chooses the points at which a real system is measured. Every size runs under one load, the *reference*, with a crash.
 * A few shorter runs at other loads separate the idle cost from that of each message and each byte.
 */
import { MIN_MESSAGE_BYTES } from '../model/plans/message-size.ts';
import { MIN_SIZES } from './extrapolation.ts';
import { isSameLoad, type Load, loadOf, type Point, roundTo, valuesOf } from './load.ts';
import type { MeasuredRun } from './measured-run.ts';
import type { RunSpec } from './system-plan.ts';

/** If the reference is too much for the service or the host, its rate is divided by this, up to three times. */
const RATE_STEP = 3;
const MAX_STEPS = 3;
/** The lowest rate and size are this far below the reference, unless lower ones were asked for. */
const SPAN = 8;

export interface Design {
  /** The sizes to run, ascending. */
  readonly sizes: readonly number[];
  /** The loads that were asked for, the heaviest last. */
  readonly loads: readonly Load[];
  /** Every load runs at every size. */
  readonly isExact: boolean;
  /** An answer is wanted for a size that is not run. */
  readonly isExtrapolated: boolean;
  /** Whether `awaitsTimers` makes the warm-up longer. */
  readonly hasLongerWarmUp: boolean;
}

/** Why the point in question did not run, and what it would take. */
export interface Stop {
  readonly limit: 'cpu' | 'memory' | 'time' | 'backend' | 'start';
  readonly point: Point;
  readonly needs: { readonly cores: number; readonly memoryBytes: number; readonly runMs: number };
  readonly host: { readonly cores: number; readonly memoryBytes: number };
}

export interface Sampled {
  readonly stop?: Stop | undefined;
  readonly runs: readonly MeasuredRun[];
  readonly reference: Load;
  /** A point with a rate and a size of its own, on which the model of the load is tested. */
  readonly check?: Point | undefined;
}

/** Resolves to the runs that finished. */
type Run = (specs: readonly RunSpec[], runs?: number) => Promise<MeasuredRun[]>;

export async function sample(design: Design, run: Run): Promise<Sampled> {
  const { loads, isExact, isExtrapolated } = design;
  const asked = loads.at(-1) ?? {};
  const first = await largestThatStarts(design.sizes, asked, run);
  if (first === undefined) return { runs: [], reference: asked };
  const sizes = design.sizes.filter((members) => members <= first.spec.members);
  const hasModel = !isExact && asked.ratePerSecond !== undefined && design.sizes.length >= MIN_SIZES;
  const tried = hasModel ? await lowerRates(first, run) : [first];
  const carried = tried.filter(({ backlog }) => backlog === undefined);
  const pilot = carried.find(({ isOverloaded }) => !isOverloaded) ?? carried[0] ?? first;
  const awaitsTimers = design.hasLongerWarmUp && (await settlesLater(pilot, run));
  const reference = loadOf(pilot.spec);
  const others = loads.filter((load) => !isSameLoad(load, reference));
  const atEachSize = (load: Load): Point[] => sizes.map((members) => ({ ...load, members }));
  const modelled = hasModel && (isExtrapolated || others.length > 0) ? modelPoints(sizes, loads, reference) : undefined;
  const specsOf = (kind: RunSpec['kind'], points: readonly Point[]) =>
    points.map((point) => ({ ...point, kind, awaitsTimers }));
  const runs = await run([
    ...specsOf('crash', atEachSize(reference)),
    ...specsOf('steady', modelled ?? others.flatMap(atEachSize)),
  ]);
  return { runs: [...tried.filter((each) => each !== pilot), ...runs], reference, check: modelled?.at(-1) };
}

/** The largest size goes first, because it decides the rate and the warm-up of the others. */
async function largestThatStarts(sizes: readonly number[], load: Load, run: Run): Promise<MeasuredRun | undefined> {
  const runAt = async (members = 0) => (await run([{ ...load, members, kind: 'crash' }], 1))[0];
  for (const members of sizes.toReversed()) {
    const result = await runAt(members);
    // If the smallest size fails too, the size is not the cause.
    if (result !== undefined || (await runAt(sizes[0])) === undefined) return result;
  }
  return undefined;
}

async function lowerRates(first: MeasuredRun, run: Run): Promise<MeasuredRun[]> {
  const tried = [first];
  for (const { spec, backlog, isOverloaded } of tried) {
    const ratePerSecond = roundTo(
      2,
      Math.min((spec.ratePerSecond ?? 0) / RATE_STEP, Math.max(1, 0.7 * (backlog?.carriedPerSecond ?? Infinity))),
    );
    const mayHelp = backlog !== undefined || (isOverloaded && tried.length < MAX_STEPS && ratePerSecond >= RATE_STEP);
    if (mayHelp && tried.length <= MAX_STEPS) tried.push(...(await run([{ ...spec, ratePerSecond }], 1)));
  }
  return tried;
}

/** Under load, traffic may grow with the stored data, which no warm-up ends. */
async function settlesLater({ isSteady, spec, backlog }: MeasuredRun, run: Run): Promise<boolean> {
  if (isSteady || backlog !== undefined) return false;
  return spec.ratePerSecond === undefined || (await run([{ ...spec, awaitsTimers: true }], 1))[0]?.isSteady === true;
}

/** The last point lies between the others on every axis. */
function modelPoints(sizes: readonly number[], loads: readonly Load[], reference: Load): Point[] {
  const { ratePerSecond: rate = 0, messageBytes: bytes } = reference;
  const lowest = (axis: keyof Load, top: number): number =>
    Math.min(roundTo(2, top / SPAN), ...valuesOf(loads, (load) => load[axis]));
  const lowRate = lowest('ratePerSecond', rate);
  const lowBytes = bytes && Math.max(MIN_MESSAGE_BYTES, lowest('messageBytes', bytes));
  const at = (indexes: readonly number[], ratePerSecond: number, messageBytes: number | undefined): Point[] =>
    valuesOf(indexes, (index) => sizes.at(index)).map((members) => ({ members, ratePerSecond, messageBytes }));
  const middleBytes = bytes && Math.max(MIN_MESSAGE_BYTES, roundTo(2, bytes / 2));
  return [
    ...at([0, -2, -1], lowRate, lowBytes),
    ...(lowBytes === bytes ? [] : at([1, -1], rate, lowBytes)),
    ...at([1], roundTo(2, rate / 2), middleBytes),
  ];
}
