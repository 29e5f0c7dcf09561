/** The signals of the metrics that have one value for each run. */

import { median } from '../../../util/statistics.ts';
import { shapeLabel } from '../../model/results/recoveries.ts';
import { type ComparedMetric, gapIn, HOST_SPEED_FACTOR, marginOf, type SkippedMetric } from '../compare.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { completedOnly, type RunValues, rankOf, readValue, sampleOf } from '../run-values.ts';
import type { SummarizedRun } from '../summary.ts';
import { isTime } from '../wait-floor.ts';
import { mapSamples, type Sample, type Side, type Signal, samplesOf } from './signal.ts';

export interface MetricScope {
  /** The smallest relative change that counts. */
  readonly margin: number;
  /** How many times as fast the new build got through the steps. */
  readonly pace?: number;
  readonly floorsOf?: ((name: string) => Signal['floors']) | undefined;
}

/** A run with one fault has one shape: its variant. */
export const shapeOfRun = ({ recoveries }: Pick<RunValues, 'recoveries'>): string =>
  shapeLabel({ variant: recoveries?.[0]?.variant });

/** Metrics that neither side has are left out. */
export function metricSignals(metrics: readonly ComparedMetric[], selected: SelectedRuns, scope: MetricScope) {
  const [signals, skipped]: [Signal[], SkippedMetric[]] = [[], []];
  for (const declared of metrics) {
    const { figure, shown, valuesOf } = sidesOf(declared, selected);
    const { name, isBetterWhenHigher, mayLackBaseline, isResource } = figure;
    if (shown.before.values.length + shown.after.values.length === 0) continue;
    const gap = gapIn(shown.before, shown.after);
    if (gap !== undefined) {
      const isNew = mayLackBaseline && (isResource ? shown.before.unmeasured > 0 : shown.before.values.length === 0);
      skipped.push({ figure, ...gap, isDue: gap.isDue && !isNew });
      continue;
    }
    const samples = samplesOf(selected, (run) => {
      const reading = readValue(valuesOf(run), name);
      // A fraction of successes is tested by its failures.
      return reading
        ? [{ value: isBetterWhenHigher ? 1 - reading.value : rankOf(reading), shape: shapeOfRun(run) }]
        : [];
    });
    // If the same steps take less time, it is their total cost that must rise by the margin.
    const margin = (figure.dependsOnPace ? Math.max(1, scope.pace ?? 1) : 1) * (1 + marginOf(figure, scope.margin)) - 1;
    const bySpeed = ({ median }: typeof shown.before): number => (HOST_SPEED_FACTOR - 1) * median.high;
    const floors =
      figure.dependsOnSpeed && selected.pairs === 0
        ? ([bySpeed(shown.before), bySpeed(shown.after)] as const)
        : scope.floorsOf?.(name);
    signals.push({ figure, test: 'typical', ...samples, margin, floors, shown });
  }
  return { signals, skipped };
}

/**
 * A percentile that never completed on either side, as in a protocol that always loses some broadcasts, would hide any
 * change in latency, so it is taken over the completed samples instead.
 */
function sidesOf(declared: ComparedMetric, { before, after }: SelectedRuns) {
  const { name, doc } = declared;
  const by = (figure: ComparedMetric, valuesOf: (run: SummarizedRun) => RunValues) => ({
    figure,
    valuesOf,
    shown: { before: sampleOf(before.map(valuesOf), name), after: sampleOf(after.map(valuesOf), name) },
  });
  const all = by(declared, (run) => run);
  if (Object.values(all.shown).some((side) => side.median.high !== Infinity)) return all;
  const completed = by({ ...declared, doc: `${doc} of completed`, isCompletedOnly: true }, (run) =>
    completedOnly(run, name),
  );
  return gapIn(completed.shown.before, completed.shown.after) === undefined ? completed : all;
}

export const OUTLIER_FACTOR = 10;
/** One retransmission, or a short wait for a CPU, multiplies a time below this. */
const MIN_TIME_MS = 100;

/** Counts the runs far beyond the median of both builds, which typical values and ranks ignore. A count is of lost data. */
export function outlierSignal(parent: Signal): Signal {
  const { name, doc, least } = parent.figure;
  const usual = median([...parent.before, ...parent.after].flat().map(({ value }) => value));
  const limit =
    OUTLIER_FACTOR * Math.max(usual, isTime(name) ? MIN_TIME_MS : 0, (parent.test !== 'count' && least) || 1);
  const isOutlier = ({ value }: Sample): Sample => ({ value: Number(value > limit && value < Infinity) });
  const worstOf = (side: Side): number => Math.max(0, ...parent[side].flat().map(({ value }) => value));
  // Best-effort broadcasts are lost in bursts, so a somewhat larger one is the same failure.
  const isUnlikeOld = parent.test === 'count' && worstOf('after') > OUTLIER_FACTOR * worstOf('before');
  return {
    figure: { name: 'outliers', doc: `outlier of ${doc}`, least: 0, isFrequency: true },
    test: 'count',
    ...mapSamples(parent, (run) => run.map(isOutlier)),
    margin: 1,
    isQuiet: true,
    isFailure: parent.isFailure || isUnlikeOld,
    isSevere: parent.isFailure,
    parent,
  };
}
