/** The part of a paired gate that compares recoveries, and says what is excluded for the primary metrics. */
import { specOfName } from '../../facts/metrics/format-metric.ts';
import { RECOVERY_METRICS } from '../../model/results/recoveries.ts';
import { COMPARED_METRICS, type ComparedRow, type ComparisonScope, compareMetrics, levelOf } from '../compare.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { meansByPair } from './cluster-means.ts';
import { type Doubling, testDoubling } from './doubling.ts';
import { type MetricSamples, type Sample, samplesOf } from './samples.ts';
import { worseShapes } from './shapes.ts';
import { compareTails } from './tails.ts';

/** The default primary metrics, with their names in a result line. */
const TITLES: Readonly<Record<string, string>> = {
  convergence_ms: 'convergence',
  detection_ms: 'detection',
  partition_detection_ms: 'detection',
  bytes_per_member_second: 'bandwidth',
};

export const DEFAULT_PRIMARY: readonly string[] = Object.keys(TITLES);

/** The metrics that can be primary. A fraction of successes cannot double. */
export const PRIMARY_CHOICES: readonly string[] = [
  ...new Set([
    ...RECOVERY_METRICS,
    ...COMPARED_METRICS.flatMap(({ name, least, isBetterWhenHigher }) =>
      least === 0 || isBetterWhenHigher ? [] : name.replace(/\..*/, ''),
    ),
  ]),
];

export interface PrimaryResult {
  readonly metric: string;
  readonly title: string;
  readonly doubling: Doubling;
}

/** The means, the shapes and the tails each get this fraction of the metrics' significance level. */
const FAMILY_LEVEL = 0.25;

/** Compares one geometric mean from each cluster, like any other metric of a run. */
function compareMeans(
  figure: MetricSamples['figure'],
  samples: readonly Sample[],
  margin: number,
  scope: ComparisonScope,
): ComparedRow[] {
  const logs = samples.map((sample) => ({ ...sample, value: Math.log(sample.value + figure.least) }));
  const [before, after] = [meansByPair(logs, 0), meansByPair(logs, 1)];
  const pairs = [...after.keys()].filter((pair) => before.has(pair));
  const runsOf = (means: typeof before) =>
    pairs.map((pair) => ({
      figures: { [figure.name]: Number((Math.exp(means.get(pair) ?? 0) - figure.least).toFixed(3)) + 0 },
    }));
  return compareMetrics(runsOf(before), runsOf(after), margin, { ...scope, metrics: undefined, catalogue: [figure] })
    .rows;
}

/** Gates that were stored without primary metrics keep their result. */
export function compareRecoveries(selected: SelectedRuns, margin: number, scope: ComparisonScope) {
  const { look, after } = selected;
  const [rows, primary, suspectPairs]: [ComparedRow[], PrimaryResult[], number[]] = [[], [], []];
  if (look?.primary === undefined) return { rows, primary, suspectPairs };
  const keys = new Set([...look.primary, ...(look.isRepeated ? RECOVERY_METRICS : [])]);
  const all = [...keys].flatMap((metric) => {
    const samples = samplesOf(metric, selected);
    return samples === undefined ? [] : { metric, ...samples };
  });
  const sharedBy = (tests: number) => ({ ...scope, comparisons: ((scope.comparisons ?? 1) * tests) / FAMILY_LEVEL });
  for (const samples of all) {
    const { metric, figure, shapes, isByRecovery } = samples;
    const title = TITLES[metric] ?? specOfName(metric)?.title ?? metric;
    if (look.primary.includes(metric)) primary.push({ metric, title, doubling: testDoubling(samples, look) });
    const typical = { ...figure, doc: `typical ${figure.doc}`, isOfRecoveries: true as const };
    const overall = isByRecovery ? compareMeans(typical, shapes.flat(), margin, sharedBy(all.length)) : [];
    rows.push(...overall);
    // Counts reach a level seldom, and only a tail that has tripled is tested, so it is not split among the metrics.
    if (isByRecovery) rows.push(...compareTails(samples, after.length, levelOf(sharedBy(1))));
    for (const { samples: own, relativeP } of overall[0]?.change === 'worse' ? [] : worseShapes(samples)) {
      const doc = `${figure.doc} after ${own[0]?.shape}`;
      const ofShape = sharedBy(all.length * shapes.length);
      for (const row of compareMeans({ ...typical, doc }, own, margin, ofShape)) {
        const isWorse = isByRecovery && relativeP < levelOf(ofShape) && row.possibleHarm?.isLikely && !row.isWithinWait;
        if (row.change === 'worse' || row.change === 'unclear')
          rows.push(
            isWorse
              ? { ...row, change: 'worse', p: 2 * relativeP, possibleHarm: undefined, isFarWorse: undefined }
              : row,
          );
      }
      suspectPairs.push(...new Set(own.map(({ pair }) => pair)));
    }
  }
  return { rows, primary, suspectPairs };
}
