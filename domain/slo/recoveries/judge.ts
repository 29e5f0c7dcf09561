/** Judges an SLO such as `< 2s in 95% of recoveries`. Each run is one cluster. */

import { formatNumber, percent, plural } from '../../../util/format.ts';
import { meanOf } from '../../../util/statistics.ts';
import {
  partMetric,
  type Recovery,
  type RecoveryMetric,
  readRepairReason,
  shapeLabel,
} from '../../model/results/recoveries.ts';
import type { SloResult } from '../../model/verdict.ts';
import { binomialTail } from '../binomial.ts';
import type { Slo } from '../slo-file.ts';
import { meetsThreshold } from '../threshold.ts';
import {
  AMPLE_FACTOR,
  areTooMany,
  borderlineModel,
  furtherClusters,
  observedDesign,
  shownFraction,
} from './confidence.ts';
import { intraclassCorrelation } from './miss-counts.ts';

/** A shape or a victim keeps missing if it missed so often, in at least half of its recoveries, and significantly. */
const GROUP = { minMisses: 3, level: 0.001 };
const NEAR_THRESHOLD = 0.75;

interface Sample {
  readonly cluster: number;
  readonly shape: string;
  readonly victims: readonly string[];
  readonly low: number;
  readonly high: number;
  /** It is neither if the threshold lies between the bounds. It then counts against a pass, but not for a miss. */
  readonly isMet: boolean;
  readonly isMissed: boolean;
  /** It may count for a pass. The others only put the misses beside them into proportion. */
  readonly isEvidence: boolean;
}

export interface JudgedCluster {
  readonly recoveries?: readonly Recovery[] | undefined;
  /** If it is `unknown`, the faults may have had no effect, so only the misses count. */
  readonly verdict?: string;
}

const recoveriesText = (count: number): string => plural(count, 'recovery', 'recoveries');
const missesIn = (samples: readonly Sample[]): number => samples.filter(({ isMissed }) => isMissed).length;

const byCluster = (samples: readonly Sample[]) => [...Map.groupBy(samples, ({ cluster }) => cluster).values()];
const sizesOf = (samples: readonly Sample[]): number[] => byCluster(samples).map(({ length }) => length);

function samplesOf({ metric, threshold }: Slo, clusters: readonly JudgedCluster[]): Sample[] {
  const all = clusters.flatMap(({ recoveries = [], verdict }, cluster) =>
    recoveries.flatMap((recovery) => {
      const isUnobserved = recovery.unobserved?.some((part) => partMetric(part) === metric);
      const bounds = recovery.times[metric as RecoveryMetric] ?? (isUnobserved ? ([0, null] as const) : undefined);
      if (bounds === undefined) return [];
      const [low, high] = [bounds[0], bounds[1] ?? Infinity];
      const [isMet, isMissed] = [meetsThreshold(threshold, high), !meetsThreshold(threshold, low)];
      const isEvidence = isMissed || verdict !== 'unknown';
      return {
        cluster,
        shape: shapeLabel(recovery),
        victims: recovery.victims,
        low,
        high,
        isMet,
        isMissed,
        isEvidence,
      };
    }),
  );
  if (!metric.endsWith('detection_ms')) return all;
  // A fault that ends before the threshold shows only the fast detections, so its shape is no evidence for a pass.
  const brief = new Set(
    all.flatMap(({ shape, high, isMissed, isEvidence }) => (high === Infinity && !isMissed && isEvidence ? shape : [])),
  );
  return all.map((each) => (each.isMissed || !brief.has(each.shape) ? each : { ...each, isEvidence: false }));
}

/** Returns the correlation of misses within a cluster, as far as the samples show one. */
function observedCorrelation(samples: readonly Sample[], limit: number): number {
  const clusters = byCluster(samples);
  const of = (read: (sample: Sample) => number) => intraclassCorrelation(clusters.map((each) => each.map(read)));
  const ofMisses = of(({ isMet }) => Number(isMet));
  // Clusters that differ only far below the threshold do not differ in their misses.
  if (samples.every(({ high }) => high < NEAR_THRESHOLD * limit)) return ofMisses;
  const logOf = ({ high }: Sample): number => Math.log(Math.min(high, limit) + limit / 20);
  const shapes = [...Map.groupBy(samples, ({ shape }) => shape)];
  const means = new Map(shapes.map(([shape, each]) => [shape, meanOf(each.map(logOf))]));
  // The correlation of the times is an upper limit of that of their tails, and shows before any miss does.
  const ofTimes = of((sample) => logOf(sample) - (means.get(sample.shape) ?? 0));
  return Math.max(ofMisses, ofTimes);
}

/** Returns the shapes and victims that missed at least half of their recoveries, and more than the SLO allows. */
function worstGroups(samples: readonly Sample[], rate: number) {
  const labelled = samples.flatMap((sample) =>
    [`after ${sample.shape}`, ...sample.victims.map((name) => `with the victim ${name}`)].map((label) => ({
      label,
      sample,
    })),
  );
  return [...Map.groupBy(labelled, ({ label }) => label)]
    .map(([label, each]) => ({ label, size: each.length, misses: missesIn(each.map(({ sample }) => sample)) }))
    .filter(({ size, misses }) => size < samples.length && misses / size >= Math.max(0.5, 1.5 * rate))
    .map((group) => ({ ...group, p: binomialTail(group.misses, group.size, rate) }))
    .sort((a, b) => a.p - b.p);
}

/** With `skipsConfidence`, the observed fraction decides. Its status can then change while it asks for further clusters. */
export function judgeRecoveries(slo: Slo, clusters: readonly JudgedCluster[], skipsConfidence = false): SloResult {
  const { recoveries: fraction = 1, value: limit } = slo.threshold;
  const named = { metric: slo.name, threshold: slo.text };
  const all = samplesOf(slo, clusters);
  const samples = all.filter(({ isEvidence }) => isEvidence);
  if (samples.length === 0) {
    const advice = 'a fault must have an effect, and last until it is detected or for longer than the threshold';
    const reason = slo.unsupported ?? `no recovery shows it; ${advice}`;
    return { ...named, measured: null, status: 'unknown', reason };
  }
  const sizes = sizesOf(samples);
  const [count, size] = [samples.length, Math.round(meanOf(sizes))];
  const [met, misses] = [samples.filter(({ isMet }) => isMet).length, missesIn(samples)];
  const model = borderlineModel(fraction, observedCorrelation(samples, limit));
  const groups = worstGroups(all, model.rate);
  const failing = groups.find((group) => group.misses >= GROUP.minMisses && group.p <= GROUP.level);
  const isBelow = (all.length - misses) / all.length < fraction;
  const isClearMiss = failing !== undefined || (isBelow && areTooMany(misses, model, sizesOf(all)));
  const observed = observedDesign(fraction, sizes, met / count < fraction || groups.length > 0);
  const isAmple = skipsConfidence
    ? observed.isEnough
    : sizes.length >= AMPLE_FACTOR * furtherClusters(borderlineModel(fraction), size);
  const isMissed = isClearMiss || (isBelow && isAmple);
  const forConfidence = () =>
    isMissed ? 0 : Math.max(Math.sign(groups.length), furtherClusters(model, size, sizes, count - met));
  const more = isClearMiss ? 0 : skipsConfidence ? observed.further : forConfidence();
  const isMet = skipsConfidence ? observed.isEnough && met / count >= fraction : more === 0;
  const status = isMissed ? 'missed' : isMet ? 'met' : 'unknown';
  const atLeast = shownFraction(byCluster(samples).map((each) => meanOf(each.map(({ isMet }) => Number(isMet)))));
  const worst = failing ?? groups[0];
  const unbounded = isMissed
    ? undefined
    : readRepairReason(
        slo.metric,
        clusters.flatMap(({ recoveries = [] }) => recoveries),
      );
  const reason =
    unbounded ??
    [
      worst && `missed in ${worst.misses} of ${recoveriesText(worst.size)} ${worst.label}`,
      status === 'unknown' &&
        met + misses < count &&
        `${formatNumber(count - met - misses)} stalled or were measured too coarsely for the threshold`,
      status === 'unknown' &&
        more > 0 &&
        `showing ${percent(fraction)} takes at least ${plural(more * size, 'more recovery', 'more recoveries')}, in ${plural(more, 'more run')}`,
    ]
      .filter(Boolean)
      .join('; ');
  const slowest = (bound: 'low' | 'high'): number => samples.reduce((max, each) => Math.max(max, each[bound]), 0);
  const [low, high] = [slowest('low'), slowest('high')];
  return {
    ...named,
    measured: high === Infinity ? low : high,
    ...(low !== high && { bounds: [low, high === Infinity ? null : high] as const }),
    status,
    ...(reason !== '' && { reason }),
    count,
    recoveries: {
      met,
      missed: misses,
      clusters: sizes.length,
      furtherClusters: more,
      atLeast,
      ...(isMet && !skipsConfidence && { hasConfidence: true as const }),
    },
  };
}
