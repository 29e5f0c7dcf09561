/**
 * The benchmark's columns, each one value of a run. An event that never completed has no upper bound; it is not a
 * missing value.
 */
import type { Reading } from '../../../domain/model/results/measurements.ts';
import { type RunValues, readValue } from '../../../domain/slo/run-values.ts';
import { FIGURES } from './run-figures.ts';

interface Measure {
  /** Column heading. */
  readonly title: string;
  /** The column's name in benchmark.csv, which is a released format. */
  readonly csvName: string;
  readonly doc: string;
  /** Empty for a count. */
  readonly unit: 's' | 'ms' | 'kB/s' | '';
  /** The metric that the column shows: the first of these that a run has. */
  readonly metrics: readonly string[];
  /** For a count: the figure with the size of its population. */
  readonly outOf?: string;
}

const dissemination = (statistic: 'p50' | 'p95'): Measure => ({
  title: `dissemination ${statistic}`,
  csvName: `dissemination ${statistic}`,
  doc: `the ${statistic} of the time until all members have a broadcast or, in a system without broadcasts, a write`,
  unit: 'ms',
  metrics: [`broadcast_all_ms.${statistic}`, `write_all_ms.${statistic}`],
});

const MEASURES = {
  first: {
    title: 'first detection',
    csvName: 'first notices',
    doc: 'time from a crash until the first member marks it dead',
    unit: 's',
    metrics: ['first_detection_ms.max'],
  },
  all: {
    title: 'failure detection',
    csvName: 'all know',
    doc: 'time from a crash until all other members mark it dead',
    unit: 's',
    metrics: ['detection_ms.max'],
  },
  wrong: {
    title: 'false positives',
    csvName: 'wrongly dead',
    doc: 'how often per run a running, reachable member was marked dead; marks about one member that overlap in time count once',
    unit: '',
    metrics: [FIGURES.falsePositives],
  },
  dead: {
    title: 'false positives, stalls included',
    csvName: 'declared dead',
    doc: 'how often per run a member that had not crashed was marked dead, even if it was stalled or unreachable; overlapping marks count once',
    unit: '',
    metrics: [FIGURES.markedDead],
  },
  agree: {
    title: 'recovery',
    csvName: 'whole again',
    doc: 'time from the end of the fault until all running members listed each other as alive, and kept doing so; 0 s if they always did',
    unit: 's',
    metrics: ['merge_ms.max', 'return_ms.max'],
  },
  writes: {
    title: 'write outage',
    csvName: 'writes fail',
    doc: 'the longest time in a fault in which a running member accepted no write to some shard, by a probe every 100 ms',
    unit: 's',
    metrics: [FIGURES.outage],
  },
  bytes: {
    title: 'bandwidth',
    csvName: 'sends',
    doc: 'payload sent per member, including the data that clients write',
    unit: 'kB/s',
    metrics: ['bytes_per_member_second'],
  },
  idle: {
    title: 'idle bandwidth',
    csvName: 'sends when idle',
    doc: 'IP bytes that a member sends to the others on all ports, after a warm-up and before any client writes',
    unit: 'kB/s',
    metrics: [FIGURES.idle],
  },
  load: {
    title: 'bandwidth under load',
    csvName: 'sends under load',
    doc: 'the same while clients read and write; systems store different things, so it is not ranked',
    unit: 'kB/s',
    metrics: [FIGURES.load],
  },
  lost: {
    title: 'lost writes',
    csvName: 'lost writes',
    doc: 'acknowledged writes that were missing at the end, in all runs, whether or not the system documents the loss; each has its own key',
    unit: '',
    metrics: [FIGURES.lostWrites],
    outOf: FIGURES.checkedWrites,
  },
  recovered: {
    title: 'view entries recovered',
    csvName: 'view entries recovered',
    doc: 'in all runs, how often one running member listed another as alive at the end, and how long after the fault the last of them did',
    unit: '',
    metrics: [FIGURES.aliveEntries],
    outOf: FIGURES.viewEntries,
  },
  rollout: {
    title: 'rollout',
    csvName: 'rollout',
    doc: 'time from the first SIGTERM until the last restarted member is ready; it never ends if a member then exits',
    unit: 's',
    metrics: [FIGURES.rolloutMs],
  },
  dissemination: dissemination('p50'),
  'dissemination-p95': dissemination('p95'),
} satisfies Record<string, Measure>;

export type MeasureName = keyof typeof MEASURES;
export const measureNames = (): MeasureName[] => Object.keys(MEASURES) as MeasureName[];
export const measureOf = (name: MeasureName): Measure => MEASURES[name];
export const isDissemination = (name: MeasureName): boolean => name === 'dissemination' || name === 'dissemination-p95';

/** Returns a run's value for a column, in the column's unit, or undefined if it has none. */
export function readMeasure(name: MeasureName, run: RunValues): Reading | undefined {
  const { metrics, unit } = measureOf(name);
  const [reading] = metrics.flatMap((metric) => readValue(run, metric) ?? []);
  if (reading === undefined) return undefined;
  const { value, low, high } = name === 'agree' ? withFinalViews(reading, run) : reading;
  const scale = unit === '' || unit === 'ms' ? 1 : 1000;
  return { value: value / scale, low: low / scale, high: high / scale };
}

/**
 * A cluster has not recovered while a view lacks a member, even if it is not marked dead: it may be listed as having
 * left.
 */
function withFinalViews(recovery: Reading, { figures }: RunValues): Reading {
  const isComplete = figures[FIGURES.aliveEntries] === figures[FIGURES.viewEntries];
  const ms = figures[isComplete ? FIGURES.lastAliveMs : FIGURES.watchedMs] ?? 0;
  const high = isComplete ? Math.max(ms, recovery.high) : Number.POSITIVE_INFINITY;
  return { value: Math.max(ms, recovery.value), low: Math.max(ms, recovery.low), high };
}
