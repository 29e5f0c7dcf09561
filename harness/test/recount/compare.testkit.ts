/** Recounts a run, and lists where the measured values differ. */
import { METRICS } from '../../../domain/facts/metrics/catalogue.ts';
import { type Measurements, notDueReason, readMetric, STATISTICS } from '../../../domain/model/results/measurements.ts';
import { recountAmounts } from './amounts.testkit.ts';
import { recountBandwidth } from './bandwidth.testkit.ts';
import { recountConvergence } from './convergence.testkit.ts';
import { recountCrossRegion } from './cross-region.testkit.ts';
import { recountDetection, recountPartitionDetection, recountRejoin } from './detection.testkit.ts';
import { recountDissemination } from './dissemination.testkit.ts';
import { recountLoad } from './load.testkit.ts';
import { recountOperations } from './operations.testkit.ts';
import { recountOutages } from './outages.testkit.ts';
import { recountResources } from './resources.testkit.ts';
import type { Run } from './run.testkit.ts';
import { recountSuspicions } from './suspicions.testkit.ts';
import { isCensored, type Range, statisticOf, Tally, unique } from './tally.testkit.ts';
import { recountViewSize } from './view-size.testkit.ts';
import { recountWrongViews } from './wrong-views.testkit.ts';

const FAMILIES = [
  recountAmounts,
  recountBandwidth,
  recountCrossRegion,
  recountConvergence,
  recountDetection,
  recountPartitionDetection,
  recountDissemination,
  recountLoad,
  recountOperations,
  recountOutages,
  recountRejoin,
  recountResources,
  recountSuspicions,
  recountViewSize,
  recountWrongViews,
];

export function recount(run: Run): Tally {
  const tally = new Tally();
  for (const family of FAMILIES) family(run, tally);
  return tally;
}

/** Stored values are rounded to a thousandth. */
const isClose = (a: number, b: number): boolean => a === b || Math.abs(a - b) <= 0.0011;

export function disagreements(run: Run, tally: Tally, measured: Measurements): string[] {
  const found: string[] = [];
  const agrees = (name: string, { low, high, value }: Range): boolean => {
    const reading = readMetric(measured, name);
    const isRight =
      reading !== undefined &&
      isClose(reading.low, low) &&
      isClose(reading.high, high) &&
      isClose(reading.value, high === Infinity ? low : (value ?? Math.min(high, Math.max(low, reading.value))));
    const shown = reading && `${reading.value} in [${reading.low}, ${reading.high}]`;
    if (!isRight) found.push(`${name}: recounted ${value ?? ''} in [${low}, ${high}], measured ${shown}`);
    return isRight;
  };

  for (const [key, range] of tally.numbers) agrees(key, range);
  for (const [key, samples] of tally.samples) {
    const [lows, highs] = [samples.map(({ low }) => low), samples.map(({ high }) => high)];
    const [never, measuredNever] = [samples.filter(isCensored).length, readMetric(measured, `${key}.count`)?.never];
    const isEqual = STATISTICS.every((statistic) =>
      agrees(`${key}.${statistic}`, { low: statisticOf(lows, statistic), high: statisticOf(highs, statistic) }),
    );
    if (isEqual && never !== measuredNever) found.push(`${key}: recounted ${never} never, measured ${measuredNever}`);
  }
  for (const name of unique([...tally.amounts.keys(), ...Object.keys(measured.amounts ?? {})])) {
    const [recounted, amount] = [tally.amounts.get(name), measured.amounts?.[name]].map((each) => each?.join(' of '));
    if (recounted !== amount) found.push(`${name}: recounted ${recounted}, measured ${amount}`);
  }
  const keys = [...tally.numbers.keys(), ...tally.samples.keys()];
  for (const [key, value] of Object.entries(measured.metrics))
    if (!keys.includes(key)) found.push(`${key}: not recounted, measured ${JSON.stringify(value)}`);

  for (const { name, operations } of METRICS) {
    // The SLO evaluator itself skips a metric whose operations are not planned.
    const isPlanned =
      operations === undefined || run.plan.operations.some(({ f }) => operations === 'any' || operations.includes(f));
    if (!isPlanned || keys.some((key) => key === name || key.endsWith(`/${name}`))) continue;
    const reason = notDueReason(measured, name);
    if (tally.due.has(name) !== (reason === undefined))
      found.push(`${name}: recounted as ${tally.due.has(name) ? 'due' : 'not due'}, measured as ${reason ?? 'due'}`);
  }
  return found;
}

/** The metrics that are recounted for a run in the shape of a real system's store. */
export const STORE_METRICS = [
  'lost_keys',
  'unreadable_keys',
  'diverged_keys',
  'stale_reads',
  'outage_share',
  'outage_ms',
  'failed_starts',
  'failed_stops',
  'unready_members',
];

export const isAboutStore = (disagreement: string): boolean =>
  STORE_METRICS.some((name) => disagreement.includes(name));
