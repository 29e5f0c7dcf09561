/**
 * Compares how often an event follows a fault, over all recoveries and in each shape. The recoveries of one cluster are
 * not independent, so they only raise a suspicion. A test of whole clusters decides.
 */
import { type Recovery, shapeLabel } from '../model/results/recoveries.ts';
import { meanOf, sumOf } from '../util/statistics.ts';
import { DEFAULT_CHANGE } from './compare.ts';
import type { SelectedRuns } from './compared-runs.ts';
import { MARGINS } from './margins.ts';
import { permutationP } from './permutation.ts';
import { studentTail } from './student-t.ts';

/** A rise counts from this factor, and from this many further events per recovery. */
const MARGIN = { factor: 1 + MARGINS.events.margin * DEFAULT_CHANGE, least: 0.1 };
/** How often the events of one call may ask for more pairs by chance. */
const SUSPICION_LEVEL = 0.02;
/** The significance level of one call, which the scenarios of a gate share. */
const LEVEL = 0.0025;
/** The later half of the clusters must show the rise by itself, at this level. */
const CONFIRMATION_LEVEL = 0.05;
/** The permutation test takes integers, and clusters may differ in their number of recoveries. */
const RATE_SCALE = 60;
const MIN_RECOVERIES = 3;

type Side = 'before' | 'after';
type Total = readonly [events: number, recoveries: number];
/** For each cluster, the count of each recovery. */
type Counts = readonly (readonly number[])[];

/** Returns how often the event occurred in one recovery, or undefined if that is not known. */
export type EventCounter = (place: {
  side: Side;
  run: number;
  index: number;
  recovery: Recovery;
}) => number | undefined;

export interface RateRise extends Readonly<Record<Side, Total>> {
  /** Undefined if the totals are those of all recoveries. */
  readonly shape: string | undefined;
  /** Of the permutation test, one-sided. */
  readonly p: number;
  readonly isConfirmed: boolean;
}

/** Returns the clearest rise of each event that has one. Runs that do not repeat their fault have none. */
export function findRises<Event>(
  events: readonly (readonly [Event, EventCounter])[],
  selected: SelectedRuns,
  comparisons: number,
): Map<Event, RateRise> {
  const tests = shapesOf(selected)
    .flatMap((shape) =>
      events.map(([event, counter]) => {
        const countsOn = (side: Side) => countsOf(counter, selected, side, shape);
        return { event, shape, before: countsOn('before'), after: countsOn('after') };
      }),
    )
    // An event that is too rare to exceed the margin, on whichever side, costs the others no power (Tarone).
    .filter(({ before, after }) => rateOf(before) + rateOf(after) >= MARGIN.least);
  const rises = tests.flatMap(({ event, shape, before, after }) => {
    if (!exceedsMargin(before, after) || !(approximateP(before, after) <= SUSPICION_LEVEL / tests.length)) return [];
    const p = exactP(before, after);
    const isConfirmed =
      selected.look?.isEarly !== true &&
      p <= LEVEL / comparisons / tests.length &&
      exactP(laterHalf(before), laterHalf(after)) <= CONFIRMATION_LEVEL;
    return { event, shape, before: totalOf(before), after: totalOf(after), p, isConfirmed };
  });
  rises.sort((a, b) => Number(a.isConfirmed) - Number(b.isConfirmed) || excessOf(a) - excessOf(b));
  return new Map(rises.map(({ event, ...rise }) => [event, rise]));
}

/** Undefined stands for all shapes. Only the recoveries that end with a check have one. */
function shapesOf({ after }: SelectedRuns): (string | undefined)[] {
  const checked = after.map(({ recoveries = [] }) => recoveries.filter(({ shape }) => shape !== undefined));
  if (checked.every(({ length }) => length < MIN_RECOVERIES)) return [];
  const shapes = new Set(checked.flat().map(shapeLabel));
  return shapes.size > 1 ? [...shapes, undefined] : [undefined];
}

const countsOf = (counter: EventCounter, selected: SelectedRuns, side: Side, shape: string | undefined): Counts =>
  selected[side]
    .map(({ recoveries = [] }, run) =>
      recoveries
        .map((recovery, index) =>
          shape === undefined || shape === shapeLabel(recovery) ? counter({ side, run, index, recovery }) : undefined,
        )
        .filter((count) => count !== undefined),
    )
    .filter(({ length }) => length > 0);

const totalOf = (counts: Counts): Total => [sumOf(counts.flat()), counts.flat().length];
const rateOf = (counts: Counts): number => meanOf(counts.map(meanOf));
const laterHalf = (counts: Counts): Counts => counts.slice(Math.floor(counts.length / 2));

/** It grows with the evidence, so a shape is named only if the rise is mostly in it. */
const excessOf = ({ before, after }: RateRise): number =>
  (after[0] / after[1] - before[0] / before[1]) * Math.sqrt(after[1]);

const exceedsMargin = (before: Counts, after: Counts): boolean =>
  rateOf(after) >= Math.max(MARGIN.factor * rateOf(before), rateOf(before) + MARGIN.least);

function exactP(before: Counts, after: Counts): number {
  const scaled = (counts: Counts): number[] => counts.map((cluster) => Math.round(RATE_SCALE * meanOf(cluster)));
  return permutationP(scaled(before), scaled(after));
}

function varianceOfMean(values: readonly number[]): number {
  const mean = meanOf(values);
  return sumOf(values.map((value) => (value - mean) ** 2)) / (values.length - 1) / values.length;
}

/**
 * Among four pairs, no exact test of clusters stands out from dozens of others. This t-test of the recoveries takes the
 * variance between clusters wherever that is the larger one.
 */
function approximateP(before: Counts, after: Counts): number {
  const varianceOf = (valuesOf: (counts: Counts) => number[]): number =>
    varianceOfMean(valuesOf(before)) + varianceOfMean(valuesOf(after));
  const variance = Math.max(
    varianceOf((counts) => counts.flat()),
    varianceOf((counts) => counts.map(meanOf)),
  );
  return studentTail((rateOf(after) - rateOf(before)) / Math.sqrt(variance), [...before, ...after].flat().length - 2);
}
