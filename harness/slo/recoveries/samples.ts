/** The values of one metric in both builds of a gate, by pair of runs and by shape of fault. */
import { groupBy } from '../../../impl/primitives/entries.ts';
import { LEAST_RECOVERY_MS } from '../../facts/metrics/declaration.ts';
import { specOfName } from '../../facts/metrics/format-metric.ts';
import { isRecoveryMetric, shapeLabel } from '../../model/results/recoveries.ts';
import { COMPARED_METRICS, type ComparedMetric } from '../compare.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { readValue } from '../run-values.ts';
import type { SummarizedRun } from '../summary.ts';

export interface Sample {
  /** 0 for the old build. */
  readonly side: 0 | 1;
  readonly pair: number;
  readonly shape: string;
  /** Of a recovery, the middle of its bounds. If the event never completed, this is how long it was awaited. */
  readonly value: number;
  readonly isCensored: boolean;
}

export interface MetricSamples {
  readonly figure: ComparedMetric;
  /** A run has a sample for each recovery, and not only one. */
  readonly isByRecovery: boolean;
  /** The shapes that can be compared, which may be none. */
  readonly shapes: readonly (readonly Sample[])[];
}

/** If more of the old build's events never completed, the fault is too brief for them, or the failure is expected. */
const MAX_CENSORED = 0.25;

export const ofSide = <Each extends Pick<Sample, 'side'>>(samples: readonly Each[], wanted: 0 | 1): Each[] =>
  samples.filter(({ side }) => side === wanted);

/** `key` is a metric without its statistic. Returns undefined if no run has it. */
export function samplesOf(key: string, { before, after, look }: SelectedRuns): MetricSamples | undefined {
  const metric = look?.isRepeated === true && isRecoveryMetric(key) ? key : undefined;
  const figure = metric
    ? { name: key, doc: specOfName(key)?.title ?? key, least: LEAST_RECOVERY_MS }
    : COMPARED_METRICS.find(({ name }) => name.split('.')[0] === key);
  if (figure === undefined) return undefined;
  const valuesOf = (run: SummarizedRun): Omit<Sample, 'side' | 'pair'>[] => {
    const { recoveries = [] } = run;
    if (metric === undefined) {
      const [reading, shape] = [readValue(run, figure.name), shapeLabel({ variant: recoveries[0]?.variant })];
      return reading ? [{ shape, value: reading.value, isCensored: reading.high === Infinity }] : [];
    }
    return recoveries.flatMap((recovery) => {
      const [low, high] = recovery.times[metric] ?? [];
      return low === undefined
        ? []
        : { shape: shapeLabel(recovery), value: (low + (high ?? low)) / 2, isCensored: high === null };
    });
  };
  const sideOf = (runs: readonly SummarizedRun[], side: 0 | 1): Sample[] =>
    runs.flatMap((run, pair) => valuesOf(run).map((each) => ({ ...each, side, pair })));
  const samples = [...sideOf(before, 0), ...sideOf(after, 1)];
  const shapes = [...groupBy(samples, ({ shape }) => shape).values()].filter((all) => {
    const old = ofSide(all, 0);
    return old.length < all.length && old.filter(({ isCensored }) => isCensored).length < MAX_CENSORED * old.length;
  });
  return samples.length === 0 ? undefined : { figure, isByRecovery: metric !== undefined, shapes };
}
